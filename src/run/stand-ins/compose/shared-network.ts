/** Resolves `network_mode: service:NAME`, with which a container uses the network of another service. */
import { UnsupportedContainer } from '../../../shell/unsupported.js';
import type { DeclaredService } from './compose-file.js';
import { Service } from './service.js';

/** The name and the addresses of the service that owns a network. They apply to every container in it. */
export type NetworkOwner = Pick<Service, 'name' | 'hosts' | 'ports' | 'isOnHost' | 'isCutOff'>;

/** Returns the service whose network this one uses, which is the service itself unless it names another. */
export function networkOwnerOf(service: Service, others: readonly DeclaredService[]): NetworkOwner {
  const [, kind, wanted] = /^(service|container):(.+)/.exec(service.text('network_mode') ?? '') ?? [];
  if (wanted === undefined) return service;
  for (const declared of others) {
    try {
      const other = new Service(declared);
      if ((kind === 'service' ? other.name : other.text('container_name')) !== wanted) continue;
      const rest = others.filter((one) => one !== declared);
      const { name, hosts, ports, isOnHost, isCutOff } = networkOwnerOf(other, rest);
      return { name, hosts, ports, isOnHost, isCutOff };
    } catch (error) {
      // Skip a service that cannot be read. It is often the application, whose Compose variables may be
      // unset.
      if (!(error instanceof UnsupportedContainer)) throw error;
    }
  }
  return service;
}

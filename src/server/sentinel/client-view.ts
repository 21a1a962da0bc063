/** Instances as a Sentinel shows them to clients: with the addresses of mapAddresses(), if there are any. */
import type { AdvertisedAddress } from '../cluster/describe/endpoint.js';
import { formatHostPort, type InstanceAddress } from './address.js';
import type { MonitoredInstance } from './instances.js';

/** Gives the host and port to show for an address. */
export type ClientAddressMapper = (address: Pick<InstanceAddress, 'host' | 'port'>) => AdvertisedAddress;

export function addressText(view: ClientAddressMapper, address: InstanceAddress): string {
  const { host, port } = view(address);
  return `${host} ${port}`;
}

/**
 * The name that clients see for an instance. A replica is named after the address that it had when it was
 * discovered.
 */
export function instanceNameForClient(
  view: ClientAddressMapper,
  { kind, name, address }: MonitoredInstance,
): string {
  const shown = view(address);
  return kind === 'slave' && shown !== address ? formatHostPort(shown) : name;
}

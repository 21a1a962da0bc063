/** Instances as a Sentinel shows them to clients: with the addresses of mapAddresses(), if there are any. */
import type { AdvertisedAddress } from '../cluster/describe/endpoint.js';
import { type Address, joinAddress } from './address.js';
import type { Instance } from './instances.js';

/** Gives the host and port to show for an address. */
export type AddressView = (address: Pick<Address, 'host' | 'port'>) => AdvertisedAddress;

export function addressText(view: AddressView, address: Address): string {
  const { host, port } = view(address);
  return `${host} ${port}`;
}

/**
 * The name that clients see for an instance. A replica is named after the address that it had when it was
 * discovered.
 */
export function nameOf(view: AddressView, { kind, name, address }: Instance): string {
  const shown = view(address);
  return kind === 'slave' && shown !== address ? joinAddress(shown) : name;
}

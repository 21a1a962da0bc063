/** Decides which node an address of the application stands for. It is plain data, so that a child process can get a copy. */
import { canonicalHost } from '../../kit/testkit/names/name-table.js';
import { type Address, addressesIn, isSame, REDIS_PORT, SENTINEL_PORT } from './environment.js';

/** A node by the name of a list and its index there. An index past the end counts round, and an empty list refuses. */
export type Place = readonly [list: string, index: number];

/** The list for port 6379 and for addresses from the environment. */
export const USUAL = 'usual';
export const SENTINELS = 'sentinels';
export const NOWHERE = 'nowhere';

export interface AddressBookData {
  /** By `host:port` or `*:port`. */
  readonly places: Record<string, Place>;
  /** The ports on which this process has listened, each with whether it still does. */
  readonly ownPorts: Record<number, boolean>;
}

export class AddressBook {
  readonly data: AddressBookData;

  constructor(data: AddressBookData = { places: {}, ownPorts: {} }) {
    this.data = data;
  }

  /** Gives each address the next node of a list. */
  list(addresses: readonly string[] | undefined, list: string): void {
    for (const address of addresses ?? []) {
      const colon = address.lastIndexOf(':');
      this.#add(
        { host: canonicalHost(address.slice(0, colon)), port: Number(address.slice(colon + 1)) },
        list,
      );
    }
  }

  /** @returns undefined for an address that is not one of Redis. */
  placeOf(address: Address): Place | undefined {
    const { host, port } = address;
    const { places, ownPorts } = this.data;
    // A proxy or another deployment that the test has started.
    const isListening = host === 'localhost' ? ownPorts[port] : undefined;
    if (isListening === true) return undefined;
    const known = places[`${host}:${port}`] ?? places[`*:${port}`];
    if (known !== undefined) return known;
    if (port === SENTINEL_PORT) return this.#add(address, SENTINELS);
    if (port === REDIS_PORT) return this.#add(address, USUAL);
    // Read at each connection, because a .env file is loaded after the setup.
    const isNamed = isListening === undefined && addressesIn(process.env).some((one) => isSame(one, address));
    return isNamed ? this.#add(address, USUAL) : undefined;
  }

  hasName(name: string): boolean {
    return (
      Object.keys(this.data.places).some((address) => address.startsWith(`${name}:`)) ||
      addressesIn(process.env).some(({ host }) => host === name)
    );
  }

  #add({ host, port }: Address, list: string): Place {
    const { places } = this.data;
    const place = [list, Object.values(places).filter(([other]) => other === list).length] as const;
    places[`${host}:${port}`] = place;
    return place;
  }
}

export function nodeAt<Node>([, index]: Place, list: readonly Node[] = []): Node | 'refused' {
  return list[index % list.length] ?? 'refused';
}

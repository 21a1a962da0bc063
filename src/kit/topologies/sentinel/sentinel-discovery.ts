/** Asks the Sentinels for a node in the order, and with the messages, of ioredis's own discovery. */
import type { Duplex } from 'node:stream';
import { SentinelClient, type SentinelReply } from './sentinel-client.js';
import type { HostAndPort } from './sentinel-config.js';

/** A replica or a Sentinel as a Sentinel describes it. */
type Fields = Readonly<Record<string, string>>;
type Preference = { readonly ip: string; readonly port: string; readonly prio?: number };
type Strategy = ((attempts: number) => unknown) | null;

/** The options of ioredis, with its defaults filled in. */
export interface IoredisSentinelOptions {
  readonly port?: number;
  readonly name?: string | null;
  readonly sentinels?: readonly Partial<HostAndPort>[] | null;
  readonly role?: 'master' | 'slave' | 'slave-master';
  readonly preferredSlaves?: Preference | readonly Preference[] | ((all: Fields[]) => Fields | null);
  readonly natMap?: Readonly<Record<string, HostAndPort>> | ((address: string) => HostAndPort | null) | null;
  readonly updateSentinels?: boolean;
  readonly connectTimeout?: number;
  readonly sentinelUsername?: string;
  readonly sentinelPassword?: string;
  readonly sentinelCommandTimeout?: number;
  readonly sentinelRetryStrategy?: Strategy;
  readonly sentinelReconnectStrategy?: Strategy;
  readonly sentinelMaxConnections?: number;
  readonly failoverDetector?: boolean;
}

export interface DiscoveredAddress extends HostAndPort {
  readonly role: 'master' | 'slave';
}

export type ErrorEmitter = (event: string, error: Error) => void;

const CLOSED = 'Connection is closed.';

export class SentinelDiscovery {
  isWanted = false;
  readonly #options: IoredisSentinelOptions;
  readonly #open: (place: HostAndPort) => Duplex;
  /** The known Sentinels, in the order in which they are asked next. */
  #known: HostAndPort[];
  /**
   * The position in the list of Sentinels: how many have been asked in the current pass. The next lookup
   * continues from this position, unless keepLastSentinel() is called.
   */
  #asked = 0;
  #client: SentinelClient | null = null;

  constructor(options: IoredisSentinelOptions, open: (place: HostAndPort) => Duplex) {
    this.#options = options;
    this.#open = open;
    this.#known = (options.sentinels ?? []).map(({ host, port }) => ({
      host: host || '127.0.0.1',
      port: Number(port || 26_379),
    }));
  }

  /** The known Sentinels, beginning with the one that answered last. */
  get sentinels(): HostAndPort[] {
    return rotated(this.#known, this.#asked - 1);
  }

  keepLastSentinel(): void {
    this.#known = this.sentinels;
    this.#asked = 0;
  }

  /** A new connection to a Sentinel, which logs in before its first command. */
  connect(place: HostAndPort): SentinelClient {
    const { connectTimeout, sentinelCommandTimeout, sentinelUsername, sentinelPassword } = this.#options;
    const login = sentinelPassword ? ['AUTH', sentinelUsername || 'default', sentinelPassword] : null;
    return new SentinelClient(this.#open(place), {
      connectTimeout,
      commandTimeout: sentinelCommandTimeout,
      login,
    });
  }

  cancel(): void {
    this.isWanted = false;
    this.#client?.close();
  }

  /** Goes round the Sentinels until one names a node, or sentinelRetryStrategy gives up. */
  async find(emit: ErrorEmitter): Promise<DiscoveredAddress> {
    const { role = 'master', sentinelRetryStrategy } = this.#options;
    this.isWanted = true;
    this.#known = rotated(this.#known, this.#asked);
    let reason = '';
    const ask = async (
      place: HostAndPort,
      wanted: DiscoveredAddress['role'],
    ): Promise<DiscoveredAddress | 'none' | 'failed'> => {
      const found = await this.#ask(place, wanted).catch((error: Error) => error);
      if (!this.isWanted) throw new Error(CLOSED);
      if (found !== null && 'role' in found) return found;
      if (found === null && role === 'slave-master' && wanted === 'slave') return 'none';
      const name = `sentinel ${place.host}:${place.port}`;
      const message =
        found === null
          ? `connected to ${name} successfully, but got an invalid reply: null`
          : `failed to connect to ${name} because ${found.message}`;
      emit('sentinelError', new Error(message));
      if (found !== null) reason = ` Last error: ${found.message}`;
      return 'failed';
    };
    for (let attempts = 1; ; attempts++) {
      const withoutReplica: HostAndPort[] = [];
      this.#asked = 0;
      for (const place of this.#known) {
        this.#asked++;
        const found = await ask(place, role === 'master' ? role : 'slave');
        if (typeof found === 'object') return found;
        if (found === 'none') withoutReplica.push(place);
      }
      // With the client option `role: 'slave-master'`, fall back to the primary if no Sentinel knows a
      // replica.
      for (const place of withoutReplica) {
        this.#asked = this.#known.indexOf(place) + 1;
        const found = await ask(place, 'master');
        if (typeof found === 'object') return found;
      }
      this.#asked = 0;
      const delayMs = sentinelRetryStrategy?.(attempts);
      if (typeof delayMs !== 'number')
        throw new Error(`All sentinels are unreachable and retry is disabled.${reason}`);
      emit(
        'error',
        new Error(`All sentinels are unreachable. Retrying from scratch after ${delayMs}ms.${reason}`),
      );
      // This is the global setTimeout, so that fake timers and inVirtualTime() apply, as they do to the
      // client.
      await new Promise((resolve) => setTimeout(resolve, delayMs));
      if (!this.isWanted) throw new Error(CLOSED);
    }
  }

  async #ask(sentinel: HostAndPort, role: DiscoveredAddress['role']): Promise<DiscoveredAddress | null> {
    const { preferredSlaves, updateSentinels = true } = this.#options;
    const name = String(this.#options.name);
    const client = this.connect(sentinel);
    this.#client = client;
    try {
      if (role === 'slave') {
        const replicas = listOf(await client.run('SENTINEL', 'slaves', name), /disconnected|_down/);
        const replica = preferred(replicas, preferredSlaves);
        return replica === undefined ? null : { ...this.#translate(replica['ip'], replica['port']), role };
      }
      const address = await client.run('SENTINEL', 'get-master-addr-by-name', name);
      if (updateSentinels)
        for (const other of listOf(await client.run('SENTINEL', 'sentinels', name), /disconnected/))
          this.#add(this.#translate(other['ip'], other['port']));
      return address === null ? null : { ...this.#translate(address[0], address[1]), role };
    } finally {
      client.close();
    }
  }

  #add(place: HostAndPort): void {
    if (!this.#known.some(({ host, port }) => host === place.host && port === place.port))
      this.#known.push(place);
  }

  #translate(announcedHost: unknown, announcedPort: unknown): HostAndPort {
    const { natMap } = this.#options;
    const key = `${announcedHost}:${announcedPort}`;
    const mapped = typeof natMap === 'function' ? natMap(key) : natMap?.[key];
    return { host: String(mapped?.host ?? announcedHost), port: Number(mapped?.port ?? announcedPort) };
  }
}

function rotated(places: readonly HostAndPort[], first: number): HostAndPort[] {
  const at = Math.max(0, first);
  return [...places.slice(at), ...places.slice(0, at)];
}

/** Parses a reply that lists replicas or Sentinels, without those whose flags match `excluded`. */
function listOf(reply: SentinelReply, excluded: RegExp): Fields[] {
  return (reply as string[][])
    .map(
      (flat): Fields =>
        Object.fromEntries(flat.flatMap((name, at) => (at % 2 === 0 ? [[name, flat[at + 1] ?? '']] : []))),
    )
    .filter(({ flags = '' }) => !excluded.test(flags));
}

/**
 * Chooses a replica by `preferredSlaves`. If none matches, it is the first replica: ioredis picks one at
 * random, which a seed could not repeat.
 */
function preferred(
  replicas: Fields[],
  preference: IoredisSentinelOptions['preferredSlaves'],
): Fields | undefined {
  if (typeof preference === 'function') return (replicas.length > 0 && preference(replicas)) || replicas[0];
  const ranked = [preference ?? []].flat().sort((one, other) => (one.prio ?? 1) - (other.prio ?? 1));
  const matches = ranked.flatMap((one) =>
    replicas.filter(({ ip, port }) => ip === one.ip && port === one.port),
  );
  return matches[0] ?? replicas[0];
}

/**
 * Enforces the limits on client memory: client-output-buffer-limit, client-query-buffer-limit and maxmemory-clients
 * (networking.c).
 * https://redis.io/docs/latest/develop/reference/clients/
 */

import { clientMemoryOf, type OutputBytes, outputBytesOf } from '../../commands/client-memory.js';
import { type ClientType, clientTypeOf, isSubscriber } from '../../commands/connection/client-type.js';
import { clientInfoForLog, hidesUserData } from '../../commands/connection/logged-client.js';
import type { Config } from '../../config/config.js';
import { quoteArgument } from '../../config/quote-argument.js';
import type { RedisVersion } from '../../releases/releases.js';
import { LONGEST_STRING } from '../../resp/longest-string.js';
import type { LogLevel } from '../node-host.js';
import type { ServerStats } from '../statistics/stats.js';
import type { ClientSession } from './client-session.js';

export interface ClientLimitsHost {
  readonly version: RedisVersion;
  readonly config: Config;
  readonly sessions: ReadonlyMap<number, ClientSession>;
  readonly stats: ServerStats;
  nowMs(): number;
  log(level: LogLevel, text: string): void;
  /** Called for a session that must be closed after the current input. */
  onDoomed(session: ClientSession): void;
}

/** A lower nonzero maxmemory-clients is raised to this many bytes. */
const SMALLEST_LIMIT = 128 * 1024;
/** Clients are grouped by memory in powers of two, from 32 KB to 8 GB. */
const FIRST_BUCKET = 15;
const LAST_BUCKET = 33;
const SECONDS_NOTED = 8;
/** The limit for a reply whose size comes from a count argument. A real server would run out of memory instead. */
const LONGEST_REPLY = LONGEST_STRING;

export class ClientLimits {
  readonly #host: ClientLimitsHost;
  readonly #recentBuffers: { input: number; output: number }[] = [];
  #notedSecond = 0;
  readonly #bytes: Record<ClientType, number> = { normal: 0, pubsub: 0, replica: 0, master: 0 };

  constructor(host: ClientLimitsHost) {
    this.#host = host;
  }

  /** The memory of all clients of this type, as last counted. */
  bytesOf(type: ClientType): number {
    return this.#bytes[type];
  }

  /** The cron's work for one client: recounts its memory and enforces client-output-buffer-limit. */
  visit(session: ClientSession): void {
    const output = outputBytesOf(session);
    this.account(session, output);
    this.#noteBuffers(session, output);
    this.checkOutput(session, false, output);
  }

  /** Recounts the client's memory. @param output its output size, if already known. */
  account(session: ClientSession, output?: OutputBytes): void {
    const type = clientTypeOf(session);
    const bytes = clientMemoryOf(session, this.#host.version, output);
    this.#bytes[session.countedType] -= session.countedBytes;
    this.#bytes[type] += bytes;
    session.countedType = type;
    session.countedBytes = bytes;
  }

  /** Records the largest buffer sizes of the last seconds (clientsCronTrackExpansiveClients). */
  #noteBuffers(session: ClientSession, output: OutputBytes): void {
    const second = Math.floor(this.#host.nowMs() / 1000);
    if (second !== this.#notedSecond) {
      // Seconds without a cron run get empty entries.
      const missed = Math.min(SECONDS_NOTED, second - this.#notedSecond - 1);
      for (let count = 0; count < missed; count++) this.#recentBuffers.push({ input: 0, output: 0 });
      this.#notedSecond = second;
      this.#recentBuffers.push({ input: 0, output: 0 });
      while (this.#recentBuffers.length > SECONDS_NOTED) this.#recentBuffers.shift();
    }
    const noted = this.#recentBuffers.at(-1);
    if (noted === undefined) return;
    noted.input = Math.max(noted.input, session.queryRoom);
    noted.output = Math.max(noted.output, output.bytes);
  }

  get recentBuffers(): { readonly input: number; readonly output: number } {
    const greatest = { input: 0, output: 0 };
    for (const { input, output } of this.#recentBuffers) {
      greatest.input = Math.max(greatest.input, input);
      greatest.output = Math.max(greatest.output, output);
    }
    return greatest;
  }

  forget(session: ClientSession): void {
    this.#bytes[session.countedType] -= session.countedBytes;
    session.countedBytes = 0;
  }

  /** Enforces client-output-buffer-limit. @param isRunning a command is running, so the client is closed after it. */
  checkOutput(session: ClientSession, isRunning: boolean, output?: OutputBytes): void {
    if (!session.isConnected || session.isEnding || !this.#isOverOutputLimit(session, output)) return;
    const client = this.#describe(session);
    this.#host.stats.outputLimitDisconnections++;
    if (isRunning) {
      session.doom();
      this.#host.onDoomed(session);
      this.#host.log(
        'warning',
        `Client ${client} scheduled to be closed ASAP for overcoming of output buffer limits.`,
      );
    } else {
      session.close('output buffer limit');
      this.#host.log('warning', `Client ${client} closed for overcoming of output buffer limits.`);
    }
  }

  /**
   * Closes the client if a reply of this size would reach its hard limit or LONGEST_REPLY. Call before building the
   * reply.
   */
  refusesReply(session: ClientSession, bytes: number): boolean {
    const { hard } =
      this.#host.config.values['client-output-buffer-limit'][isSubscriber(session) ? 'pubsub' : 'normal'];
    if (bytes < LONGEST_REPLY && (hard === 0 || bytes < hard)) return false;
    if (!session.isConnected || session.isEnding) return true;
    this.#host.stats.outputLimitDisconnections++;
    session.doom();
    this.#host.onDoomed(session);
    this.#host.log(
      'warning',
      `Client ${this.#describe(session)} scheduled to be closed ASAP for overcoming of output buffer limits.`,
    );
    return true;
  }

  closeForQueryBuffer(session: ClientSession): void {
    const client = this.#describe(session);
    const start = session.decoder.startOfBuffer(QUERY_BYTES_SHOWN);
    const shown = hidesUserData(this.#host.config)
      ? ''
      : ` (qbuf initial bytes: ${quoteArgument(start, this.#host.version)})`;
    this.#host.stats.queryLimitDisconnections++;
    session.close('query buffer limit');
    this.#host.log('warning', `Closing client that reached max query buffer length: ${client}${shown}`);
  }

  /** Enforces maxmemory-clients by closing the largest clients (evictClients). */
  evict(): void {
    const limit = this.#evictionLimit();
    if (limit === 0 || !this.#isOver(limit)) return;
    for (let bucket = LAST_BUCKET; bucket >= FIRST_BUCKET; bucket--) {
      for (const session of [...this.#host.sessions.values()]) {
        if (bucketOf(session.countedBytes) !== bucket || !mayBeEvicted(session)) continue;
        if (!this.#isOver(limit)) return;
        this.#host.log('notice', `Evicting client: ${this.#describe(session)}`);
        this.#host.stats.evictedClients++;
        session.close('maxmemory-clients');
      }
    }
    if (this.#isOver(limit)) {
      this.#host.log('warning', 'Over client maxmemory after evicting all evictable clients');
    }
  }

  /** The memory and number of evictable clients per size bucket, smallest first. */
  buckets(): { readonly bytes: number; readonly clients: number }[] {
    const buckets = Array.from({ length: LAST_BUCKET - FIRST_BUCKET + 1 }, () => ({ bytes: 0, clients: 0 }));
    for (const session of this.#host.sessions.values()) {
      if (!mayBeEvicted(session)) continue;
      const bucket = buckets[bucketOf(session.countedBytes) - FIRST_BUCKET];
      if (bucket === undefined) continue;
      bucket.bytes += session.countedBytes;
      bucket.clients++;
    }
    return buckets;
  }

  /** Closes a replica that sent a command with a reply (_addReplyToBufferOrList in networking.c). */
  dropAnsweredReplica(session: ClientSession): void {
    this.#host.log(
      'warning',
      `Replica generated a reply to command '${session.lastCommand}', disconnecting it: ${this.#describe(session)}`,
    );
    this.#host.onDoomed(session);
  }

  get isEvicting(): boolean {
    return this.#host.config.values['maxmemory-clients'] !== 0;
  }

  #isOver(limit: number): boolean {
    return this.#bytes.normal + this.#bytes.pubsub >= limit;
  }

  #evictionLimit(): number {
    const { 'maxmemory-clients': setting, maxmemory } = this.#host.config.values;
    let limit = setting;
    if (setting < 0) limit = maxmemory > 0 ? Math.floor((maxmemory * -setting) / 100) : 0;
    return limit === 0 ? 0 : Math.max(limit, SMALLEST_LIMIT);
  }

  #isOverOutputLimit(session: ClientSession, output?: OutputBytes): boolean {
    const { config } = this.#host;
    const type = clientTypeOf(session);
    const { hard, soft, softSeconds } =
      config.values['client-output-buffer-limit'][type === 'master' ? 'normal' : type];
    if (hard === 0 && soft === 0) return false;
    const { bytes } = output ?? outputBytesOf(session);
    if (bytes === 0 && type !== 'replica') return false;
    // A replica's hard limit is at least the backlog size, since a partial resync could send it that much.
    const hardest = type === 'replica' ? Math.max(hard, config.values['repl-backlog-size']) : hard;
    const isOverSoft = soft !== 0 && bytes >= soft && this.#isOverSoftLimitFor(session, softSeconds);
    if (soft === 0 || bytes < soft) session.overSoftLimitSinceMs = null;
    return isOverSoft || (hard !== 0 && bytes >= hardest);
  }

  /** Compares whole seconds, as Redis does. */
  #isOverSoftLimitFor(session: ClientSession, seconds: number): boolean {
    const now = Math.floor(this.#host.nowMs() / 1000);
    session.overSoftLimitSinceMs ??= now * 1000;
    return now - session.overSoftLimitSinceMs / 1000 > seconds;
  }

  #describe(session: ClientSession): string {
    return clientInfoForLog(session, this.#host.config, this.#host.nowMs());
  }
}

const QUERY_BYTES_SHOWN = 64;

function mayBeEvicted(session: ClientSession): boolean {
  const type = clientTypeOf(session);
  return (
    session.isConnected && !session.isEnding && !session.noEvict && (type === 'normal' || type === 'pubsub')
  );
}

function bucketOf(bytes: number): number {
  return Math.min(LAST_BUCKET, Math.max(FIRST_BUCKET, Math.floor(Math.log2(Math.max(1, bytes))) + 1));
}

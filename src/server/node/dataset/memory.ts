/**
 * Estimates the node's memory usage, and evicts keys when it exceeds maxmemory (evict.c).
 * https://redis.io/docs/latest/develop/reference/eviction/
 */
import type { MemoryApi } from '../../commands/context.js';
import type { Config } from '../../config/config.js';
import { Eviction } from '../../keyspace/eviction.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { ClientLimits } from '../clients/client-limits.js';
import type { PauseState } from '../clients/pause.js';
import type { LogLevel } from '../node-host.js';

export interface MemoryHost {
  readonly config: Config;
  readonly keyspace: Keyspace;
  readonly limits: ClientLimits;
  readonly pause: PauseState;
  readonly loading: boolean;
  readonly isReplica: boolean;
  backlogBytes(): number;
  /** The pending output of the slowest replica. */
  slowestReplicaBytes(): number;
  /** The pending output of the slowest cluster bus link. The links share broadcast messages. */
  slowestPeerBytes(): number;
  nowUs(): number;
  log(level: LogLevel, text: string): void;
}

/** The memory usage of a server without keys. */
const STARTUP_BYTES = 956_936;

export class Memory implements MemoryApi {
  readonly startupBytes = STARTUP_BYTES;
  isOutOfMemory = false;
  readonly #host: MemoryHost;
  readonly #eviction: Eviction;
  #peakBytes = STARTUP_BYTES;
  /** Since when used memory has exceeded maxmemory despite eviction, or null. */
  #exceededSinceUs: number | null = null;
  #exceededUs = 0;

  constructor(host: MemoryHost) {
    this.#host = host;
    this.#eviction = new Eviction(host.keyspace);
  }

  get usedBytes(): number {
    const { keyspace, limits } = this.#host;
    const used =
      STARTUP_BYTES +
      keyspace.memoryBytes +
      limits.bytesOf('normal') +
      limits.bytesOf('pubsub') +
      limits.bytesOf('master') +
      this.#host.slowestPeerBytes() +
      this.replicationBytes;
    if (used > this.#peakBytes) this.#peakBytes = used;
    return used;
  }

  get peakBytes(): number {
    return Math.max(this.#peakBytes, this.usedBytes);
  }

  /** The backlog and the replicas' output share one buffer. */
  get replicationBytes(): number {
    return Math.max(this.#host.backlogBytes(), this.#host.slowestReplicaBytes());
  }

  get uncountedBytes(): number {
    return Math.max(0, this.replicationBytes - this.#host.config.values['repl-backlog-size']);
  }

  get clientBytes(): MemoryApi['clientBytes'] {
    const { limits } = this.#host;
    return {
      normal: limits.bytesOf('normal') + limits.bytesOf('pubsub'),
      replica: limits.bytesOf('replica'),
    };
  }

  get recentClientBuffers(): MemoryApi['recentClientBuffers'] {
    return this.#host.limits.recentBuffers;
  }

  get clientBuckets(): MemoryApi['clientBuckets'] {
    return this.#host.limits.isEvicting ? this.#host.limits.buckets() : null;
  }

  get exceededUs(): { readonly current: number; readonly total: number } {
    const current = this.#exceededSinceUs === null ? 0 : this.#host.nowUs() - this.#exceededSinceUs;
    return { current, total: this.#exceededUs + current };
  }

  /** Resets the peak and the time spent over maxmemory. */
  reset(): void {
    this.#peakBytes = this.usedBytes;
    this.#exceededUs = 0;
    if (this.#exceededSinceUs !== null) this.#exceededSinceUs = this.#host.nowUs();
  }

  /**
   * Evicts keys while over maxmemory (performEvictions), except during loading, a pause, or under
   * replica-ignore-maxmemory.
   * @returns false if eviction could not free enough.
   */
  makeRoom(): boolean {
    const { loading, isReplica, config, pause } = this.#host;
    if (loading || (isReplica && config.values['replica-ignore-maxmemory'])) return true;
    if (pause.active !== null) return true;
    const excess = this.#excessBytes();
    const policy =
      config.values['import-mode'] && !isReplica ? 'noeviction' : config.values['maxmemory-policy'];
    const hasRoom = excess <= 0 || this.#eviction.free(excess, policy, config.values['maxmemory-samples']);
    if (!hasRoom) {
      this.#exceededSinceUs ??= this.#host.nowUs();
    } else if (this.#exceededSinceUs !== null) {
      this.#exceededUs += this.#host.nowUs() - this.#exceededSinceUs;
      this.#exceededSinceUs = null;
    }
    return hasRoom;
  }

  /** maxmemory was set at run time. @returns whether there is a limit to enforce. */
  onLimitChanged(): boolean {
    const { maxmemory } = this.#host.config.values;
    const used = this.usedBytes - this.uncountedBytes;
    if (maxmemory === 0) return false;
    if (maxmemory < used) {
      this.#host.log(
        'warning',
        `WARNING: the new maxmemory value set via CONFIG SET (${maxmemory}) is smaller than the current memory usage (${used}). This will result in key eviction and/or the inability to accept new write commands depending on the maxmemory-policy.`,
      );
    }
    return true;
  }

  #excessBytes(): number {
    const { maxmemory } = this.#host.config.values;
    return maxmemory === 0 ? 0 : this.usedBytes - this.uncountedBytes - maxmemory;
  }
}

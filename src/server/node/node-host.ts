/** What a node needs from its process, such as connections, storage, time, randomness and logs. */
import type { BusLink } from '../cluster/bus/bus-link.js';
import type { AdvertisedAddresses } from '../cluster/describe/endpoint.js';
import type { ClusterEvent } from '../cluster/events.js';
import type { PreconfiguredState } from '../cluster/membership/preconfigured-view.js';
import type { ConfigFile } from '../commands/context.js';
import type {
  BlockingConnection,
  ConnectFailure,
  MigrationTarget,
  TargetWaitResult,
} from '../commands/generic/migration-link.js';
import type { LuaEngine } from '../lua/engine.js';
import type { ChildProcess } from '../persistence/persistence-host.js';
import type { Storage } from '../persistence/storage.js';
import type { ReplicationEvent } from '../replication/events.js';
import type { ByteStream, ByteStreamHandlers } from '../replication/replication-host.js';
import type { ByteString } from '../resp/byte-string.js';
import type { Clock } from '../time/clock.js';
import type { Random } from '../time/random.js';
import type { CommandInterceptor } from './clients/command-interceptor.js';

export type LogLevel = 'debug' | 'verbose' | 'notice' | 'warning';

/** What a node reports for the timeline. */
export type NodeEvent =
  | ClusterEvent
  | ReplicationEvent
  /** `loaded`: the node has finished loading its data and no longer replies LOADING. */
  | { readonly kind: 'started' | 'loaded' | 'stopped' }
  /** An event that a Sentinel publishes: its channel, such as `+sdown`, and its message. */
  | { readonly kind: 'sentinel'; readonly event: string; readonly text: string }
  | { readonly kind: 'internal-error'; readonly message: string };

/** What a node asks of the Sentinel that runs in it. */
export interface SentinelApi<OtherNode = never> {
  readonly settings: { readonly announcePort: number };
  start(): void;
  stop(): void;
  /** Stops the Sentinel's heartbeats, but keeps its connections. */
  suspend(): void;
  shiftTime(byMs: number): void;
  /** Applies to the nodes the effects of the Sentinel's heartbeats in skipped time. Called before onSkipped(). */
  passHeartbeats(nodes: readonly OtherNode[], durationMs: number): void;
  /** Called after idle time was skipped. The clock has already postponed the timers. */
  onSkipped(durationMs: number): void;
  restartTiming(startedAtMs: number): void;
  /** Forgets the failed attempts to replace primaries that are up again, which would delay their next failover. */
  endFailoverDelays(): void;
  /** Whether the Sentinel is in TILT mode, or will enter it at its next tick. */
  readonly isTilting: boolean;
  endTilt(): void;
}

/** A node's files: in memory by default, or in a directory on request. */
export type NodeStorage = Storage;

/** Provides the Lua interpreter and real time, since a script keeps the node busy even under virtual time. */
export interface ScriptingHost {
  /** The interpreter of this process, replaced if it has crashed. */
  engine(): LuaEngine;
  /** Real time in milliseconds, which advances while a script runs. */
  realNowMs(): number;
  /** Schedules the next slice of a script, after other work. Null if scripts never yield. */
  readonly later: ((run: () => void) => void) | null;
}

export interface NodeHost {
  /** Null if this node cannot run scripts. */
  readonly scripting: ScriptingHost | null;
  readonly clock: Clock;
  readonly random: Random;
  /** Varies the order of hash tables, the pages of scans and the removal of expired keys. Default: none of them varies. */
  readonly hashSeed?: number | null;
  /** Gives each start of the node its own scan order. Default: all nodes have the same one. */
  readonly hasOwnScanOrder?: boolean;
  /**
   * A separate random generator for heartbeats and elections, so they and commands such as SPOP do not affect
   * each other. Default: `random`.
   */
  readonly timing?: Random;
  /** The IP address of a node that has a machine of its own. */
  readonly ownIp?: string | null;
  readonly storage: NodeStorage;
  /** Sees client commands and injects faults. */
  readonly interceptor?: CommandInterceptor | null;
  /** The addresses announced to clients, if they differ from the nodes' own. */
  readonly advertisedAddresses?: AdvertisedAddresses | null;
  /** The file that CONFIG REWRITE writes; null if the node was started without one. */
  readonly configFile: ConfigFile | null;
  /** A preconfigured cluster state to use instead of nodes.conf, on the first start only. */
  takePreconfiguredState?(): PreconfiguredState | null;
  /** True when a bus connection to that address would be refused at once. */
  isBusRefused?(ip: string, busPort: number): boolean;
  /** Opens a bus link, whose callbacks go to the node's bus methods. Returns null if it fails at once. */
  connectBus(ip: string, busPort: number): BusLink | null;
  /**
   * The IP address of a hostname that the deployment simulates: null if it does not resolve, undefined if it
   * is not listed.
   * @param blocks whether a hanging lookup delays the node's next input, as getaddrinfo() does.
   */
  lookUp?(name: string, blocks: boolean): string | null | undefined;
  /** Whether two ports of a made-up IP address reach the same node, as 6379 and the node's own port do. */
  isSamePort?(ip: string, one: number, other: number): boolean;
  /** Opens a byte stream to the client port of another server, such as the master. */
  connectStream(host: string, port: number, handlers: ByteStreamHandlers): ByteStream | null;
  /** Opens a blocking connection, for MIGRATE. @param spend called with the virtual time for which the node was blocked. */
  connectBlocking(
    host: string,
    port: number,
    timeoutMs: number,
    spend: (durationMs: number) => void,
  ): BlockingConnection | ConnectFailure;
  /** Called when a client pause ends. Another node's MIGRATE may be waiting for that. */
  onUnpaused?(): void;
  /**
   * Freezes the node while the target of a MIGRATE does not respond, and then calls `onEnd` as an input.
   * @returns false if there is nothing to wait for.
   */
  awaitTarget?(target: MigrationTarget, onEnd: (wait: TargetWaitResult) => void): boolean;
  log(level: LogLevel, text: string): void;
  emit(event: NodeEvent): void;
  /** Makes the node handle nothing for `durationMs` (DEBUG SLEEP). */
  freeze(durationMs: number): void;
  /** The pid. In-process nodes have made-up ones. */
  readonly processId: number;
  /** Starts a placeholder process for a background save; null if none is started, as when spawning fails. */
  spawnChild?(onKilled: (signal: number) => void): ChildProcess | null;
  onErrorReply?(command: string, error: string): void;
  /** A client or a script has sent an unknown command or subcommand. */
  onUnknownCommand?(argv: readonly ByteString[]): void;
  /** A shutdown has passed all checks and is about to end the process. */
  onShutdown?(): void;
  /**
   * A script has yielded, and `step` resumes it. Until endScript() the node handles nothing or, if `busy`, socket input but
   * no timers.
   */
  continueScript(step: () => void, busy: boolean): void;
  endScript(): void;
  /** Ends the process (SHUTDOWN, a fatal error). @param reason the text to log; '' if it is already logged. */
  exit(reason: string, code?: number): void;
  /** The process is started again after the delay (DEBUG RESTART). */
  restart(delayMs: number): void;
}

/** The connection of a client: a socket or an in-memory pipe. */
export interface ClientConnection {
  /** `ip:port` of the client. */
  readonly remoteAddress: string;
  /** `ip:port` the client connected to. */
  readonly localAddress: string;
  readonly tls?: boolean;
  /** The names in the certificate field that tls-auth-clients-user selects. */
  readonly certificateNames?: readonly ByteString[] | undefined;
  /** Bytes written that the peer has not read yet. Default: none. */
  readonly pendingBytes?: number;
  /** Bytes written that faults have held or lost. Default: none. */
  readonly undeliveredBytes?: number;
  /**
   * Whether the client is another node of the deployment, or the test kit. The CommandInterceptor does not
   * see its commands.
   */
  readonly isOurs?: boolean;
  /** Writes bytes. @param mark tags a reply, so that a fault rule can match it. */
  write(bytes: ByteString | Uint8Array, mark?: object): void;
  /** Closes after flushing. */
  end(): void;
  /** Closes at once. */
  destroy(): void;
  /** Closes with a TCP reset, after earlier writes. If absent, destroy() is used. */
  reset?(): void;
  /**
   * Closes with a TCP reset if a fault holds a reply back, now or later. That reply and all later output are lost.
   * @returns whether it has closed now.
   */
  resetIfHeld?(): boolean;
}

/**
 * Frames are the simulated packets that travel between hosts. Injected faults add rules that hold, delay or
 * drop them.
 */
import type { BusMessage } from '../cluster/bus/message.js';
import { HELLO_CHANNEL } from '../replication/primary-side.js';

/** Identifies a host on the network, usually by the name of a node's process. The name survives restarts. */
export type HostId = string;

/**
 * What a connection carries, so that an injected fault can select it. 'migration' is the traffic of MIGRATE.
 */
export type TrafficKind = 'bus' | 'replication' | 'migration' | 'clients';

/** The one host that stands for external clients. */
export const CLIENTS_HOST: HostId = 'clients';

export interface FrameInfo {
  readonly from: HostId;
  readonly to: HostId;
  readonly traffic: TrafficKind;
  /** The frame belongs to a module's query or an atomic slot migration, which count as 'replication' traffic. */
  readonly isBetweenShards?: boolean;
  /** 'data' frames carry a message or bytes; the others open and close a connection. */
  readonly step: 'connect' | 'accept' | 'data' | 'close';
  /** The bus message or the bytes of a 'data' frame. */
  readonly payload: unknown;
  readonly bytes: number;
  /** Identifies one reply to a client, so that an injected fault can hold that reply back. */
  readonly mark?: object | undefined;
}

/**
 * Cuts a frame down to its first bytes. Returns null if no bytes are left, or for a bus message, which cannot
 * be split.
 */
export function truncateFrame(frame: FrameInfo, bytes: number): FrameInfo | null {
  const { payload } = frame;
  const isStream = typeof payload === 'string' || payload instanceof Uint8Array;
  return isStream && bytes > 0 ? { ...frame, payload: payload.slice(0, bytes), bytes } : null;
}

/** The largest frame that is checked for a Sentinel's hello. The hellos of thirty Sentinels fit in it. */
const MAX_HELLO_FRAME_BYTES = 8192;

export function isSentinelHello({ traffic, payload, bytes }: FrameInfo): boolean {
  if (traffic !== 'replication' || bytes > MAX_HELLO_FRAME_BYTES) return false;
  return typeof payload === 'string' && payload.includes(HELLO_CHANNEL);
}

/**
 * Whether a bus message carries something that later heartbeats may not repeat: a Pub/Sub message, or a blacklist entry
 * of CLUSTER FORGET, which expires.
 */
export function hasOneTimeContent({ traffic, payload }: FrameInfo): boolean {
  const message = traffic === 'bus' ? (payload as BusMessage | undefined) : undefined;
  if (message?.type === 'ping' || message?.type === 'pong' || message?.type === 'meet')
    return message.extensions?.forgottenNodes !== undefined;
  return message?.type === 'publish' || message?.type === 'publishshard';
}

/**
 * What a fault's rule does with a frame. `hold` keeps back the frame and its connection's later frames in that
 * direction until the rules change, like a cut cable on which TCP keeps retrying.
 */
export type FrameVerdict = 'pass' | 'drop' | 'hold' | { readonly delayMs: number };

/**
 * The rule of an injected fault decides whether a frame passes, waits or is dropped. For a held frame, the
 * rule is called again with the same object whenever the rules change.
 */
export type FrameRule = (frame: FrameInfo) => FrameVerdict;

/** A delay that an injected fault adds to a frame. It applies as long as the fault's rule is in force. */
export interface RuleDelay {
  readonly rule: FrameRule;
  readonly delayMs: number;
}

/**
 * What the rules of all injected faults together do with a frame. One rule suffices to hold or drop it,
 * and delays add up.
 */
export type CombinedVerdict = 'pass' | 'drop' | 'hold' | readonly RuleDelay[];

/** Called when a frame is delivered or dropped. @returns false if the listener does not match the frame. */
export type FrameListener = (frame: FrameInfo, fate: 'delivered' | 'dropped') => unknown;

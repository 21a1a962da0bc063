/**
 * Long stretches of virtual time in which nothing but heartbeats happens, and how to leave them out: a day of a cluster at
 * rest has a hundred thousand seconds of pings. Everything else that a node waits for is a timer, or something that it can
 * tell the time of; a stretch ends well before the first of them, so that nodes are as ever when it comes. Nodes that are
 * dead, paused or cut off change nothing in that: after a while nobody expects anything of them any more.
 */
import type { RealTimePump } from '../../io/real-time-pump.js';
import type { Network } from '../../network/network.js';
import { idleUntil, passIdly } from '../../node/lifecycle/idle.js';
import type { Node } from '../../node/node.js';
import type { EventLog } from '../events/event-log.js';
import type { TestNode } from '../nodes/test-node.js';

/** Time in which nothing happened before any is left out, at least; and in node timeouts. */
const REST_MS = 30_000;
const REST_TIMEOUTS = 4;
/** Less is not worth it. */
const SHORTEST_MS = 60_000;
/** Times that are left out: the crons of nodes and of replication come in the same order then. */
const GRAIN_MS = 10_000;
/** Virtual time between two looks. */
const LOOK_MS = 1000;

export class IdleTime {
  readonly #nodes: readonly TestNode[];
  readonly #pump: RealTimePump;
  readonly #network: Network;
  #restSinceMs = 0;
  #lookAtMs = 0;
  #traffic = 0;
  #notable = 0;

  constructor(nodes: readonly TestNode[], pump: RealTimePump, network: Network, log: EventLog) {
    this.#nodes = nodes;
    this.#pump = pump;
    this.#network = network;
    log.onEvent(({ event }) => {
      // A replica that cannot reach its master tries every second.
      if (event.kind !== 'sync-started') this.#restSinceMs = pump.clock.nowMs();
    });
  }

  /** A fast-forward begins: what was before may not have come to rest. */
  begin(): void {
    this.#restSinceMs = this.#pump.clock.nowMs();
    this.#lookAtMs = this.#restSinceMs;
  }

  /** Something can be left out from now to that moment; most of the time nothing can. */
  isBefore(targetMs: number): boolean {
    const nowMs = this.#pump.clock.nowMs();
    if (nowMs < this.#lookAtMs) return false;
    this.#lookAtMs = nowMs + LOOK_MS;
    return this.#stretchTo(targetMs, this.#runningNodes) > 0;
  }

  /** Leaves that out. */
  leaveOut(targetMs: number): void {
    const nodes = this.#runningNodes;
    const durationMs = this.#stretchTo(targetMs, nodes);
    if (durationMs === 0) return;
    this.#pump.leaveOut(durationMs, () => passIdly(nodes, durationMs));
    this.begin();
  }

  #stretchTo(targetMs: number, nodes: readonly Node[]): number {
    const nowMs = this.#pump.clock.nowMs();
    if (this.#hasMoved) this.#restSinceMs = nowMs;
    const restMs = restOf(nodes);
    if (targetMs - nowMs < SHORTEST_MS + restMs || nowMs - this.#restSinceMs < restMs) return 0;
    const eventMs = Math.min(targetMs, this.#pump.clock.nextEventMs, this.#idleUntilMs(nodes));
    const durationMs = Math.floor((eventMs - restMs - nowMs) / GRAIN_MS) * GRAIN_MS;
    return durationMs >= SHORTEST_MS ? durationMs : 0;
  }

  /** Something came from outside, or went between nodes that somebody looks for. */
  get #hasMoved(): boolean {
    const { traffic } = this.#pump;
    const { notable } = this.#network;
    const hasMoved = traffic !== this.#traffic || notable !== this.#notable;
    this.#traffic = traffic;
    this.#notable = notable;
    return hasMoved;
  }

  get #runningNodes(): Node[] {
    return this.#nodes.filter(({ state }) => state === 'running').map(({ process }) => process.node);
  }

  /** Nothing happens by itself before; 0: something is under way. */
  #idleUntilMs(nodes: readonly Node[]): number {
    const ids = new Set(this.#nodes.map(({ id }) => id));
    let untilMs = Number.POSITIVE_INFINITY;
    // Who had its clock set back may wait for a moment that it has seen before.
    if (this.#nodes.some(({ process }) => process.repeatsTime)) return 0;
    for (const node of nodes) {
      // Others, such as a real redis-server, live in real time.
      if (node.cluster?.state.nodes.list.every(({ id }) => ids.has(id)) !== true) return 0;
      const ownMs = idleUntil(node);
      if (ownMs === null) return 0;
      // By its own clock.
      untilMs = Math.min(untilMs, ownMs - node.nowMs() + this.#pump.clock.nowMs());
    }
    return untilMs;
  }
}

/** Before a stretch, and after it. */
function restOf(nodes: readonly Node[]): number {
  const timeouts = nodes.map(({ config }) => config.values['cluster-node-timeout']);
  return Math.max(REST_MS, REST_TIMEOUTS * Math.max(0, ...timeouts));
}

/** Time on real servers. Their clocks cannot be moved, so advance() ages their data, waits, or refuses. */

import { nextLoopTurn, type RealTimer, realNowMs, startRealTimer } from '../../io/natives.js';
import type { RealTimePump } from '../../io/real-time-pump.js';
import type { BackendTime, SteppedTimers, UnderWay } from '../backend.js';
import { ageData, agingObstacle } from './aging.js';
import { unsupported } from './refusals.js';
import type { ServerProcess } from './server-process.js';
import { pause, whileAwake } from './while-awake.js';

/** Real time between two looks at the servers of somebody who waits: less often the longer he does. */
const FIRST_LOOK_MS = 10;
const LAST_LOOK_MS = 40;
const LONGEST_REST_MS = 500;
const GROWTH = 1.1;
/** The longest that advance() waits in real time. */
const LONGEST_WAIT_MS = 10_000;

export class ServerTime implements BackendTime {
  /** Clients that go on when a failover is over wait for as long as that takes. */
  readonly patienceMs: number = 20_000;
  readonly #processes: ReadonlySet<ServerProcess>;
  /** What takes its real time now; null: nothing but keys gets older. Set when the cluster is made. */
  underWay: () => UnderWay | null = () => null;
  /** @throws RedisTestClusterError when nobody allowed that keys get older. */
  beforeAging: () => void = () => undefined;
  /** After each look at all servers: who is there may have changed. */
  afterLook: () => Promise<void> = () => Promise.resolve();

  /** The time that advance() has skipped. The cluster's clock is that far ahead of the servers'. */
  aheadMs = 0;
  readonly #pump: RealTimePump;

  constructor(pump: RealTimePump, processes: ReadonlySet<ServerProcess>) {
    this.#pump = pump;
    this.#processes = processes;
  }

  get nowMs(): number {
    return Math.floor(realNowMs() + this.aheadMs);
  }

  async advanceBy(durationMs: number, timers: SteppedTimers | null = null): Promise<void> {
    await this.settle();
    if (durationMs <= 0) return;
    const isShort = durationMs <= LONGEST_WAIT_MS;
    const waits =
      isShort && (this.#obstacle() !== null || [...this.#processes].some(({ isRunning }) => !isRunning));
    if (!waits) this.beforeAging();
    let waitedMs = isShort ? 0 : await this.#untilSkippable();
    for (let leftMs = durationMs; leftMs > 0; ) {
      const stepMs = Math.min(leftMs, Math.max(1, timers?.msToNext() ?? leftMs));
      const restMs = stepMs - waitedMs;
      waitedMs = Math.max(0, -restMs);
      if (restMs > 0) await whileAwake(() => (waits ? pause(restMs) : this.#skip(restMs)));
      await timers?.advance(stepMs);
      leftMs -= stepMs;
      await this.settle();
    }
  }

  /** Lets a failover or a synchronization finish. @returns how long that took. */
  async #untilSkippable(): Promise<number> {
    const startMs = this.nowMs;
    const isPassing = (): boolean => this.#obstacle()?.isPassing === true;
    if (isPassing()) await this.advanceUntil(() => !isPassing(), LONGEST_WAIT_MS);
    const obstacle = this.#obstacle();
    if (obstacle === null) return this.nowMs - startMs;
    throw unsupported(
      `advance() by more than ${LONGEST_WAIT_MS / 1000} s while ${obstacle.words}`,
      'Their clocks cannot be moved. Use short timeouts with waitFor() or when(), or skip the test unless cluster.hasVirtualTime.',
    );
  }

  #obstacle(): UnderWay | null {
    const words = this.#running.map(agingObstacle).find((reason) => reason !== null);
    return words === undefined ? this.underWay() : { words, isPassing: false };
  }

  get #running(): ServerProcess[] {
    return [...this.#processes].filter(({ state }) => state === 'running');
  }

  async #skip(durationMs: number): Promise<void> {
    await ageData(this.#running, durationMs);
    this.aheadMs += durationMs;
    this.#pump.jumpTo(Math.max(this.nowMs, this.#pump.clock.nowMs()));
  }

  /** Looks at the servers now and then, for whoever asks without waiting. @returns what ends that. */
  lookEvery(intervalMs: number): () => void {
    let timer: RealTimer | null = null;
    const next = (): void => {
      timer = startRealTimer(intervalMs, () => {
        const again = (): void => {
          if (timer !== null) next();
        };
        this.#lookAtAll().then(again, again);
      });
    };
    next();
    return () => {
      timer?.cancel();
      timer = null;
    };
  }

  async advanceUntil(
    condition: () => boolean | Promise<boolean>,
    limitMs: number,
    timers: SteppedTimers | null = null,
  ): Promise<boolean> {
    const endMs = realNowMs() + limitMs;
    for (let lookMs = FIRST_LOOK_MS; ; lookMs = Math.min(lookMs * GROWTH, LAST_LOOK_MS)) {
      const startMs = realNowMs();
      await this.settle();
      if (await condition()) return true;
      if (realNowMs() >= endMs) return false;
      // On a busy machine, polling must leave this process time to relay the heartbeats.
      const restMs = Math.min(3 * (realNowMs() - startMs), LONGEST_REST_MS);
      await whileAwake(() => pause(Math.max(lookMs, restMs)));
      await timers?.advance(Math.round(realNowMs() - startMs));
    }
  }

  /** Until every server serves or has ended, and is known as it is now. */
  async settle(): Promise<void> {
    await nextLoopTurn();
    await Promise.all([...this.#processes].map((process) => process.settled()));
    await whileAwake(() => this.#lookAtAll());
  }

  async #lookAtAll(): Promise<void> {
    await Promise.all([...this.#processes].map((process) => process.refresh()));
    await this.afterLook();
  }
}

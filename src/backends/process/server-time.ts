/** The time of real servers is that of the clock on the wall: it can be waited for, and not moved. Only lives of keys can. */

import { nextLoopTurn, type RealTimer, realNowMs, startRealTimer } from '../../io/natives.js';
import type { BackendTime, SteppedTimers, UnderWay } from '../backend.js';
import { unsupported } from './refusals.js';
import type { ServerProcess } from './server-process.js';
import { pause, whileAwake } from './while-awake.js';

/** Real time between two looks at the servers of somebody who waits: less often the longer he does. */
const FIRST_LOOK_MS = 10;
const LAST_LOOK_MS = 40;
const GROWTH = 1.1;
/** What advance() waits for, at most, where more is under way than lives of keys. */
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

  constructor(processes: ReadonlySet<ServerProcess>) {
    this.#processes = processes;
  }

  get nowMs(): number {
    return Math.floor(realNowMs());
  }

  /** Keys get older at once. Where more than that is under way, that takes its time: it is waited for, when it is short. */
  async advanceBy(durationMs: number, timers: SteppedTimers | null = null): Promise<void> {
    await this.settle();
    if (durationMs <= 0) return;
    if (durationMs > LONGEST_WAIT_MS && this.underWay()?.isPassing === true)
      await this.advanceUntil(() => this.underWay()?.isPassing !== true, LONGEST_WAIT_MS);
    const reason = this.underWay();
    if (reason === null) this.beforeAging();
    if (reason !== null && durationMs > LONGEST_WAIT_MS)
      throw unsupported(
        `advance() by more than ${LONGEST_WAIT_MS / 1000} s while ${reason.words}`,
        'wait for what is to happen by waitFor() or when(), with short timeouts in config',
      );
    for (let leftMs = durationMs; leftMs > 0; ) {
      const toNextMs = timers?.msToNext() ?? leftMs;
      const stepMs = Math.min(leftMs, Math.max(1, toNextMs));
      if (reason === null) await this.#age(stepMs);
      else await whileAwake(() => pause(stepMs));
      await timers?.advance(stepMs);
      leftMs -= stepMs;
      await this.settle();
    }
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

  async advanceUntil(condition: () => boolean | Promise<boolean>, limitMs: number): Promise<boolean> {
    const endMs = realNowMs() + limitMs;
    for (let lookMs = FIRST_LOOK_MS; ; lookMs = Math.min(lookMs * GROWTH, LAST_LOOK_MS)) {
      await this.settle();
      if (await condition()) return true;
      if (realNowMs() >= endMs) return false;
      await whileAwake(() => pause(lookMs));
    }
  }

  /** Until every server serves or has ended, and is known as it is now. */
  async settle(): Promise<void> {
    await nextLoopTurn();
    await whileAwake(() => this.#lookAtAll());
  }

  async #lookAtAll(): Promise<void> {
    await Promise.all(
      [...this.#processes].map(async (process) => {
        await process.settled();
        await process.refresh();
      }),
    );
    await this.afterLook();
  }

  async #age(byMs: number): Promise<void> {
    const masters = [...this.#processes].filter(({ state, isRunning }) => isRunning && state === 'running');
    await whileAwake(() => Promise.all(masters.map((process) => process.age(byMs))));
  }
}

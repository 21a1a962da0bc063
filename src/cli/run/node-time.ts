/** The launcher's nodes on the common clock. Their time flows, and the waits of their handles are sleeps. */
import { RedisTestClusterError } from '../../base/error.js';
import type { Kit } from '../../kit/testkit/kit.js';
import { clockOwners } from '../../kit/testkit/time/time-control.js';
import { NodeClocks } from '../../kit/virtual-time/node-clocks.js';
import type { Waits } from '../../kit/virtual-time/waits.js';
import { type RealTimer, startRealTimer } from '../../server/io/natives.js';

/** The longest delay that Node.js timers accept. */
const LONGEST_DELAY_MS = 2 ** 31 - 1;

export class NodeTime {
  readonly #kits: readonly Kit[];
  readonly #clocks: NodeClocks;
  #timer: RealTimer | null = null;
  #endedWaits = 0;

  constructor(kits: readonly [Kit, ...Kit[]]) {
    this.#kits = kits;
    this.#clocks = new NodeClocks(kits);
    for (const [index, { pump, time, log }] of kits.entries()) {
      const waits = this.#clocks.waits[index] as Waits;
      const armed = (wait: Promise<void>): Promise<void> => {
        this.#arm();
        return wait;
      };
      time.idle.expireOnTime(true);
      clockOwners.set(pump, {
        sleep: (durationMs, skipsIdle) => armed(waits.sleep(durationMs, skipsIdle)),
        nextInstant: (limitMs) => armed(waits.nextInstant(limitMs)),
        assertCanPause: refusePause,
      });
      log.onEvent(() => {
        waits.onInstant();
        this.#arm();
      });
    }
  }

  /** Grows with each read and write of a node. */
  get traffic(): number {
    return this.#clocks.traffic;
  }

  /** Grows when the nodes or their handles have done something that a member could notice. */
  get activity(): number {
    return this.#clocks.traffic + this.#endedWaits;
  }

  /** Infinite if no advance() or waitFor() is running. */
  get msToNextWait(): number {
    return this.#clocks.msToNextWait;
  }

  /** Whether a client or a handle waits for something that the nodes will do by themselves. */
  get isAwaited(): boolean {
    const isHeld = ({ clients, network, isStopped }: Kit): boolean =>
      !isStopped && (clients.blockedClients.length > 0 || network.heldUntil.size > 0);
    return (
      this.msToNextWait < Number.POSITIVE_INFINITY ||
      (this.#kits.some(isHeld) && !this.#clocks.hasNothingAhead())
    );
  }

  /** Whether a call of a handle is doing anything but sleep. */
  get isCalled(): boolean {
    return this.#kits.some(({ calls }, index) => calls.count > (this.#clocks.waits[index] as Waits).count);
  }

  /** Runs what is due by now. */
  sync(): void {
    for (const { pump } of this.#kits) pump.sync();
  }

  /** Runs the nodes for that long, or until a client could notice something. @returns the whole milliseconds that were skipped. */
  skip(durationMs: number): number {
    const leads = this.#kits.map(({ pump }) => pump.leadMs);
    const startMs = this.#clocks.steadyMs;
    this.#clocks.advance(durationMs, { activity: 0 });
    const skippedMs = Math.round(this.#clocks.steadyMs - startMs);
    for (const [index, { pump }] of this.#kits.entries())
      pump.creditRealTime(skippedMs, leads[index] as number);
    this.#endWaits();
    return skippedMs;
  }

  /** Gives the clocks back, so that the nodes can be stopped. */
  release(): void {
    this.#timer?.cancel();
    for (const { pump } of this.#kits) clockOwners.delete(pump);
    for (const waits of this.#clocks.waits) waits.endDue(true);
  }

  #endWaits(): void {
    if (this.#clocks.endDueWaits()) this.#endedWaits++;
    this.#arm();
  }

  /** A wait also ends while the clock runs at real speed. */
  #arm(): void {
    this.#timer?.cancel();
    this.#timer = null;
    const delayMs = this.msToNextWait;
    if (delayMs === Number.POSITIVE_INFINITY) return;
    this.#timer = startRealTimer(Math.min(delayMs, LONGEST_DELAY_MS), () => {
      this.sync();
      this.#endWaits();
    });
  }
}

function refusePause(): never {
  throw new RedisTestClusterError(
    'UNSUPPORTED',
    'pause(): under redis-test-cluster run the nodes share the clock of all processes, which never stands still. Start nodes of your own for this test, or use run --real-time.',
  );
}

/** Gets the clients back that a test's faults or the reset have disconnected, and tells whether any client outlives the test. */
import type { Socket } from 'node:net';
import { type BetweenTestsPlan, SHORT_WAIT_MS } from '../../../api/between-tests-plan.js';
import { TOPOLOGIES } from '../../../api/topologies.js';
import { canListSockets, socketFrom } from '../../../runtime/internals/active-sockets.js';
import { LIBRARIES } from '../../../runtime/libraries.js';
import { areTimersFaked, holdProcessFor, realNowMs, startClientTimer } from '../../../runtime/natives.js';
import type { Session } from '../../../server/commands/session.js';
import { selectConnections } from '../clients/connections.js';
import { glideResendMs } from '../clients/glide-recovery.js';
import type { Core } from '../core.js';
import type { Time } from '../time/time.js';
import { type LostConnection, LostConnections, subscriptionsOf } from './lost-connections.js';
import { RetryTimers } from './retry-timers.js';

type Parts = Core & { readonly time: Time; readonly clients: { readonly commandCount: number } };

const POLL_MS = 10;
/** After this long without a connection or a command, clients have subscribed, and have sent what they had queued. */
const QUIET_MS = 30;
/** An ioredis Cluster has reconnected, or has sent a failed command again, after this long. */
const CLUSTER_RETRY_MS = 150;
/** An application that polls never goes quiet. */
const MAX_BUSY_MS = 300;
/** A client of a cluster or of Sentinels needs a few retries in a row. A client of an unrelated dead server retries forever. */
const MAX_FIRINGS = 8;

/** The deployments of this thread whose clients may be retrying. */
const disturbed = new Set<Core>();

export class ReturningClients {
  /** Clients were there when the test began. Without that, those that the test has cut off are taken to be closed. */
  #areKept = false;
  /** False where nothing follows the test, as in an exploration. */
  isEnabled = true;
  readonly #kit: Parts;
  readonly #lost = new LostConnections();
  /** The subscriptions at the start of the test. A client that reconnected during the test may not have renewed them yet. */
  #keptSubscriptions: readonly string[] = [];
  #retries: RetryTimers | null = null;
  /** The client's end of the latest lost connection in this thread. The close may still be on its way there. */
  #closing: Socket | undefined;
  #handshakes = 0;
  /** No connection has opened or closed since the test began. */
  #isUnchanged = false;
  /** Null during a test. */
  #handshakesAfterTest: number | null = null;
  #hasFired = false;

  constructor(kit: Parts) {
    this.#kit = kit;
    kit.log.onEvent(({ event }) => {
      if (event.kind === 'fault' || event.kind === 'process') this.#watch();
    });
  }

  /** Since the test has ended, a client has reconnected or has sent a command again. */
  get haveReturned(): boolean {
    return this.#hasFired || this.#hasNewHandshakes;
  }

  /** A client has lost its connection, and may come back. */
  get areExpected(): boolean {
    return (
      this.#lost.all.length > 0 || this.#closing?.destroyed === false || this.#retries?.arePending === true
    );
  }

  get mayLiveOn(): boolean {
    // An ioredis Cluster is ready without a connection, and stays so during a test that does not use it.
    if (this.#areKept && this.#isUnchanged) return true;
    return this.#isAnyOpen || this.#hasNewHandshakes || this.areExpected;
  }

  onAccepted(): void {
    this.#isUnchanged = false;
    this.#handshakes++;
    this.#lost.onHandshake(this.#handshakesAfterTest !== null);
  }

  onClosed(session: Session): void {
    this.#isUnchanged = false;
    if (session.isClosedByClient || session.isReplica || !this.isEnabled || this.#kit.isStopped) return;
    this.#watch();
    this.#noteLibrary(session);
    const { libName, address } = session;
    const socket = this.#retries === null ? undefined : socketFrom(address);
    this.#closing = socket ?? this.#closing;
    if (!this.#areKept && this.#handshakesAfterTest === null) return;
    const subscriptions = subscriptionsOf(session);
    // Redis has CLIENT SETINFO only since 7.2.
    const mayBeIoredis = libName === '' || LIBRARIES.ioredis.libName.test(libName);
    this.#lost.add({
      atMs: this.#nowMs,
      subscriptions,
      isOnDemand: mayBeIoredis && this.#topology.hasClusterMode && subscriptions.length === 0,
      isWatched: socket !== undefined && (mayBeIoredis || LIBRARIES['@redis/client'].libName.test(libName)),
      resendMs: glideResendMs(session),
    });
  }

  /** The clients that are connected now belong to the file. */
  noteKept(): void {
    this.#areKept ||= this.#isAnyOpen;
    this.#keptSubscriptions = this.#sessions.flatMap(subscriptionsOf);
  }

  endTest(): void {
    this.#handshakesAfterTest = this.#handshakes;
  }

  /** Ends silently at the plan's limit, on the clients' clock. @param staysDown as for beginTest(). */
  async wait({ waitMs: limitMs, application }: BetweenTestsPlan, staysDown: boolean): Promise<void> {
    // A client may have yet to hear that its connection is closed.
    if (this.#retries !== null) await this.#kit.time.settle();
    if (!this.areExpected && !(this.#retries !== null && this.#hasNewHandshakes)) return;
    // A retry timer does not show which server it is for, and the timers of a concurrent test must keep their delays.
    const isAlone = ![...disturbed].some((kit) => kit !== this.#kit && kit.calls.owners.size > 0);
    const retries = isAlone ? this.#retries : null;
    const areBack = this.#expectationOf(retries);
    // The timeout of a hook counts real time. Other waits must not depend on the speed of the machine.
    const realEndMs = application === undefined ? Number.POSITIVE_INFINITY : realNowMs() + limitMs;
    let [firings, firedAt, quietMs, busyMs] = [0, -1, 0, 0];
    for (let waitedMs = POLL_MS; waitedMs <= limitMs && realNowMs() < realEndMs; waitedMs += POLL_MS) {
      const [before, commands] = [this.#handshakes, this.#kit.clients.commandCount];
      // Retries that have led to no connection are for another server, or for a node that stays down.
      const fires = retries?.arePending === true && before !== firedAt && firings++ < MAX_FIRINGS;
      if (fires) {
        firedAt = before;
        this.#hasFired = true;
        retries.fire();
      }
      await this.#sleep();
      await this.#kit.time.settle();
      this.#kit.assertRunning();
      const isQuiet = !fires && this.#handshakes === before && this.#kit.clients.commandCount === commands;
      quietMs = isQuiet ? quietMs + POLL_MS : 0;
      if (!areBack(waitedMs)) continue;
      busyMs += POLL_MS;
      if (quietMs >= QUIET_MS || busyMs >= MAX_BUSY_MS) break;
    }
    if (staysDown) this.#lost.clear();
    else this.forgetLosses();
  }

  /** @param staysDown a node stays down in the next test, so its clients go on retrying. */
  beginTest(staysDown: boolean): void {
    const wereExpected = this.areExpected;
    if (!staysDown) this.forgetLosses();
    this.#areKept = wereExpected || this.mayLiveOn;
    this.noteKept();
    this.#isUnchanged = true;
    this.#handshakesAfterTest = null;
    this.#hasFired = false;
  }

  forgetLosses(): void {
    this.#retries?.stop();
    this.#retries = null;
    this.#closing = undefined;
    this.#lost.clear();
    disturbed.delete(this.#kit);
  }

  /** For the clients whose timers cannot be fired. @returns what tells whether they are back, or are not worth a longer wait. */
  #expectationOf(retries: RetryTimers | null): (waitedMs: number) => boolean {
    const isAwaited = ({ isWatched, isOnDemand }: LostConnection): boolean =>
      !(isWatched && retries !== null && (retries.areInUse || isOnDemand));
    const lost = this.#lost.all.filter(isAwaited);
    // Under fake timers, a client's retry timer would not fire.
    if (lost[0] === undefined || areTimersFaked()) return () => true;
    // A backoff that doubles is about as long as the outage so far.
    const patienceMs = SHORT_WAIT_MS + Math.max(0, this.#nowMs - lost[0].atMs);
    const leastMs = lost.some(({ isOnDemand }) => isOnDemand) ? CLUSTER_RETRY_MS : 0;
    const wanted = [...this.#keptSubscriptions, ...lost.flatMap(({ subscriptions }) => subscriptions)];
    let resentAtMs: number | undefined;
    return (waitedMs) => {
      if (waitedMs < leastMs) return false;
      const isAnyMissing = this.#lost.missing.some((one) => isAwaited(one) && !one.isOnDemand);
      if (!this.#hasNewHandshakes && (isAnyMissing || !this.#isAnyOpen)) return waitedMs >= patienceMs;
      // Some clients come back with fewer connections than they had.
      if (isAnyMissing && waitedMs < patienceMs) return false;
      resentAtMs ??= waitedMs + Math.max(...lost.map(({ resendMs }) => resendMs));
      if (waitedMs < resentAtMs) return false;
      // valkey-glide can take seconds for this after its handshake.
      const subscribed = new Set(this.#sessions.flatMap(subscriptionsOf));
      return wanted.every((name) => subscribed.has(name));
    };
  }

  /** An async hook slows down every promise, so it runs only from the first fault until the next reset, repair or stop. */
  #watch(): void {
    if (this.#retries !== null || this.#handshakes === 0 || !this.isEnabled || this.#kit.isStopped) return;
    if (!canListSockets() || !this.#kit.members.some(({ ports }) => ports.hasSockets)) return;
    this.#retries = new RetryTimers();
    this.#retries.includesSleeps = this.#topology.hasSentinels;
    for (const session of this.#sessions) this.#noteLibrary(session);
    disturbed.add(this.#kit);
  }

  #noteLibrary({ libName }: Session): void {
    if (this.#retries !== null && !LIBRARIES.ioredis.libName.test(libName))
      this.#retries.includesSleeps = true;
  }

  get #hasNewHandshakes(): boolean {
    return this.#handshakes > (this.#handshakesAfterTest ?? this.#handshakes);
  }

  get #isAnyOpen(): boolean {
    return this.#kit.members.some(({ connectionCount }) => connectionCount > 0);
  }

  get #sessions(): Session[] {
    return selectConnections(this.#kit.members, {}).map(({ session }) => session);
  }

  get #topology() {
    return TOPOLOGIES[this.#kit.topology.kind];
  }

  /** A jump counts only if the clients have taken part in it. */
  get #nowMs(): number {
    return realNowMs() + (this.#kit.pump.hasOwner ? this.#kit.pump.clock.steadyMs() : 0);
  }

  /** On the clients' clock. Under `run` they are in other processes, and share the clock of the nodes. */
  #sleep(): Promise<void> {
    const { time } = this.#kit;
    if (time.hasCommonClock) return time.advance(POLL_MS);
    return holdProcessFor(new Promise((resolve) => startClientTimer(POLL_MS, resolve)));
  }
}

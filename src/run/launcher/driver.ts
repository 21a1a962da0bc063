/**
 * Moves the common clock. In a round, each member says whether it has run any code since its last answer. All those answers were given
 * before the round began, so if none has, there was a moment at which all were idle, and whatever they had sent by then has been read.
 */

import { SKIPPED_PAST_CLIENT } from '../../kit/waiting/outside-clients.js';
import { debug } from '../../runtime/debug.js';
import { nextLoopTurn, startRealTimer } from '../../runtime/natives.js';
import type { Journal } from '../member/journal.js';
import type { OffsetFile } from '../member/offset-file.js';
import { type Answer, machineMs } from '../member/protocol.js';
import type { Children } from './children.js';
import type { Hold } from './hold.js';
import type { Member, Members } from './members.js';
import type { NodeTime } from './node-time.js';
import { Patience } from './patience.js';
import type { SocketTable } from './socket-table.js';
import type { Summary } from './summary.js';

/** A shorter gap passes in real time, since a jump takes about as long. */
const MIN_GAP_MS = 3;
/** If no timer is set, the nodes still get to their deadlines in steps of this length. */
const MAX_GAP_MS = 3_600_000;
/** The pause between two tries grows by a millisecond for this many that have failed. */
const TRIES_PER_MS = 4;
/** The longest pause beside busy or starting processes. Busy ones reach it after two seconds without a jump, so it delays a run little. */
const BUSY_PAUSE_MS = 32;
const SILENCE_MS = 2;
/** The other members learn of a jump after this long at the latest, even if the one that it has woken is still computing. */
const TELL_MS = 4;
/** The longest pause while no member runs any code. */
const IDLE_PAUSE_MS = 100;
/** The pause before each jump of a run that seems to hang. */
const REST_MS = 50;
/** On Windows a pipe delivers through other threads, so its bytes may be late for a round. */
const QUIET_ROUNDS = process.platform === 'win32' ? 3 : 1;

const HANG: Hold = { kind: 'hang', what: '' };

export interface DriverParts {
  readonly members: Members;
  readonly connections: SocketTable;
  readonly children: Children;
  readonly nodes: NodeTime;
  readonly journal: Journal;
  readonly file: OffsetFile;
  readonly summary: Summary;
  /** Real time for which advance() waits for other programs and idle sockets. */
  readonly maxHoldMs: number;
}

export class TreeDriver {
  readonly #parts: DriverParts;
  readonly #patience = new Patience();
  #offsetMs = 0;
  #traffic = 0;
  #trafficAtPause = 0;
  #hasRested = false;
  #isStopped = false;

  constructor(parts: DriverParts) {
    this.#parts = parts;
    const onProgress = (): void => this.#patience.onProgress();
    parts.members.listeners.push(parts.connections, parts.children, {
      onJoin: onProgress,
      onLeave: onProgress,
      onAnswer: (_, { hasPrinted }) => hasPrinted && onProgress(),
    });
  }

  stop(): void {
    const { summary, members } = this.#parts;
    if (!this.#isStopped) summary.lastBusy = members.lastBusy?.name;
    this.#isStopped = true;
  }

  /** Resolves after stop(), once the members have left. */
  async run(): Promise<void> {
    const { summary } = this.#parts;
    let lastMs = machineMs();
    for (let failures = 0, idleFailures = 0, hasJumped = false; !this.#isStopped; ) {
      // Members learn of a jump through the next question, so nothing may delay that.
      if (!hasJumped) await this.#awaitSilence();
      const silentMs = machineMs();
      // The first round usually finds that code has run since the last try.
      const first: Hold | null = await (hasJumped ? this.#wakeDue() : this.#round());
      const askedMs = machineMs();
      const busy: Hold | null = first && (await this.#round());
      const hold: Hold | null = busy ?? (await this.#confirm()) ?? this.#obstacle() ?? this.#jump();
      failures = hold === null || hold.kind === 'short' ? 0 : failures + 1;
      idleFailures = busy === null && failures > 0 ? idleFailures + 1 : 0;
      this.#trafficAtPause = this.#parts.nodes.traffic;
      hasJumped = hold === null;
      if (hold === null) await nextLoopTurn();
      else {
        if (debug.enabled && failures <= 1) debug('the common clock runs at real speed: %j', hold);
        await sleep(pauseAfter(hold, failures, idleFailures));
      }
      const nowMs = machineMs();
      // Up to the first answer, the time belongs to whoever was computing.
      if (first !== null) summary.addRealTime(first, askedMs - lastMs);
      else summary.addRealTime({ kind: 'computing', what: '' }, silentMs - lastMs);
      summary.addRealTime(hold ?? { kind: 'short', what: '' }, nowMs - (first === null ? silentMs : askedMs));
      summary.addRemedies(this.#parts.nodes.remedies, nowMs - lastMs);
      lastMs = nowMs;
    }
  }

  /** While the nodes get commands, no round can succeed, and its questions would only slow the members down. */
  async #awaitSilence(): Promise<void> {
    const { nodes } = this.#parts;
    while (nodes.traffic !== this.#trafficAtPause && !this.#isStopped) {
      this.#trafficAtPause = nodes.traffic;
      await sleep(SILENCE_MS);
    }
  }

  /** After a jump, the first round is only for the members whose timers are due. It proves nothing, so a full one follows. */
  async #wakeDue(): Promise<Hold | null> {
    const { members } = this.#parts;
    const soonMs = machineMs() + this.#offsetMs + 2 * TELL_MS;
    const isDue = ({ nextMs }: Answer): boolean => nextMs !== null && nextMs < soonMs;
    const count = members.all.filter(({ answer }) => answer === null || isDue(answer)).length;
    if (count === 0 || count === members.all.length) return await this.#round();
    const timer = startRealTimer(TELL_MS, () => members.tell());
    const slowest = await members.ask(isDue);
    timer.cancel();
    return { kind: 'computing', what: '', who: slowest?.name };
  }

  /** @returns null if nothing has happened since the round before. */
  async #round(): Promise<Hold | null> {
    const { members, nodes } = this.#parts;
    const [{ changes }, { activity }] = [members, nodes];
    const slowest = await members.ask();
    const isActive = ({ answer }: Member): boolean =>
      answer === null || (answer.isActive && !answer.isBlocked);
    const active = members.all.find(isActive);
    if (active === undefined && changes === members.changes && activity === nodes.activity) return null;
    const who = slowest !== null && (active === undefined || isActive(slowest)) ? slowest : active;
    return { kind: 'computing', what: '', who: who?.name };
  }

  async #confirm(): Promise<Hold | null> {
    for (let rounds = 1; rounds < QUIET_ROUNDS; rounds++) {
      await sleep(1);
      const busy = await this.#round();
      if (busy !== null) return busy;
    }
    const { members, children, nodes, maxHoldMs } = this.#parts;
    const patienceMs = nodes.isAdvanceOverdue(maxHoldMs) ? maxHoldMs : null;
    if (members.all.some(({ answer }) => answer?.hold)) return null;
    return (await children.look(members.all, patienceMs)) ? await this.#round() : null;
  }

  /** Why the clock may not jump although no member runs any code. */
  #obstacle(): Hold | null {
    const { members, connections, children, nodes, journal, maxHoldMs } = this.#parts;
    const { all } = members;
    journal.catchUp();
    // It also forgets closed connections, so it comes before any return.
    const onSockets = connections.hold(nodes.isAdvanceOverdue(maxHoldMs));
    for (const { doubt, answer, name: who } of all) {
      if (doubt !== null) return { kind: 'timers', what: doubt, who };
      if (answer?.hold) return { ...answer.hold, who };
    }
    return children.hold ?? onSockets ?? (nodes.isCalled ? { kind: 'call', what: '' } : null);
  }

  /** @returns null if it has jumped. */
  #jump(): Hold | null {
    const { members, connections, nodes, file, summary, maxHoldMs } = this.#parts;
    if (this.#isStopped) return HANG;
    const answers = members.all.map(({ answer }) => answer as Answer);
    const { activity, traffic } = nodes;
    // advance('30d') has an end, so it is no hang.
    if (traffic !== this.#traffic || Number.isFinite(nodes.msToNextWait)) this.#patience.onTraffic();
    this.#traffic = traffic;
    // From here on, a member that wakes waits for the new offset. One that has woken before had a timer that is due, so there is no gap.
    file.lock();
    try {
      nodes.sync();
      if (nodes.activity !== activity) return { kind: 'computing', what: '' };
      const nextMs = Math.min(...answers.map(({ nextMs }) => nextMs ?? Number.POSITIVE_INFINITY));
      const gapMs = Math.ceil(
        Math.min(MAX_GAP_MS, nextMs - machineMs() - this.#offsetMs, nodes.msToNextWait),
      );
      if (gapMs < MIN_GAP_MS) return { kind: 'short', what: '' };
      const goals = answers.flatMap(({ goalMs }) => goalMs ?? []);
      const isAwaited = answers.some((answer) => answer.isAwaited) || nodes.isAwaited;
      const verdict = this.#patience.judge({
        gapMs,
        isAwaited,
        goalMs: goals.length === 0 ? null : Math.max(...goals),
      });
      this.#hasRested = verdict === 'rest' && !this.#hasRested;
      if (verdict === 'stop' || this.#hasRested) return HANG;
      if (nodes.leavesClientBehind(maxHoldMs, (port) => connections.isOfMember(port)))
        summary.notice(SKIPPED_PAST_CLIENT);
      const skippedMs = nodes.skip(gapMs);
      this.#offsetMs += skippedMs;
      this.#patience.onJump(skippedMs);
      summary.addJump(skippedMs);
      debug('the common clock jumps by %d ms', skippedMs);
      return null;
    } finally {
      file.publish(this.#offsetMs);
    }
  }
}

/** @param idleFailures the latest of the failed tries, in which no member ran any code. */
function pauseAfter(hold: Hold, failures: number, idleFailures: number): number {
  if (hold === HANG) return REST_MS;
  const pauseMs = Math.min(
    1 + failures / TRIES_PER_MS,
    BUSY_PAUSE_MS + idleFailures / TRIES_PER_MS,
    IDLE_PAUSE_MS,
  );
  // Node.js takes tens of milliseconds to start, and each try reads the process table.
  return hold.kind === 'starting' ? Math.max(pauseMs, Math.min(2 ** idleFailures, BUSY_PAUSE_MS)) : pauseMs;
}

function sleep(ms: number): Promise<void> {
  return new Promise((wake) => void startRealTimer(Math.floor(ms), wake));
}

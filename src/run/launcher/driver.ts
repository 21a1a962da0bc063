/**
 * Moves the clock that all processes of a run share. In a polling round, each Node.js process and thread
 * reports whether it has run any code since its previous answer. Those previous answers all precede the
 * round. So if none has run code, there was a moment at which all were idle, and all data sent by then has
 * been read.
 */

import { SKIPPED_PAST_CLIENT } from '../../kit/waiting/outside-clients.js';
import { debug } from '../../runtime/debug.js';
import { nextLoopTurn, startRealTimer } from '../../runtime/natives.js';
import type { Journal } from '../member/journal.js';
import type { OffsetFile } from '../member/offset-file.js';
import { type Answer, machineMs } from '../member/protocol.js';
import type { Children } from './children.js';
import { HangDetector } from './hang-detector.js';
import type { Hold } from './hold.js';
import type { Member, Members } from './members.js';
import type { NodeTime } from './node-time.js';
import type { SocketTable } from './socket-table.js';
import type { Summary } from './summary.js';

/**
 * The shortest idle gap that is skipped. A shorter one passes in real time, since a jump takes about as long.
 */
const MIN_GAP_MS = 3;
/**
 * The longest clock jump. If no process has a timer, the nodes reach their deadlines in steps of this length.
 */
const MAX_GAP_MS = 3_600_000;
/** The pause between attempts to jump grows by one millisecond for every this many failed attempts. */
const TRIES_PER_MS = 4;
/**
 * The longest pause between attempts to jump while processes are busy or starting. With busy processes it is
 * reached after two seconds without a jump, so it delays a run little.
 */
const BUSY_PAUSE_MS = 32;
const SILENCE_MS = 2;
/**
 * The longest delay before all processes learn of a clock jump, even if the one that it woke is still busy.
 */
const NOTIFY_DELAY_MS = 4;
/** The longest pause between attempts to jump while no Node.js process runs any code. */
const IDLE_PAUSE_MS = 100;
/** The pause before each jump of a run that seems to hang. */
const HANG_PAUSE_MS = 50;
/**
 * The number of idle polling rounds that a jump requires. On Windows, pipes deliver through other threads, so
 * data can miss a round.
 */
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
  readonly #hangDetector = new HangDetector();
  #offsetMs = 0;
  #traffic = 0;
  #trafficAtPause = 0;
  #hasPaused = false;
  #isStopped = false;

  constructor(parts: DriverParts) {
    this.#parts = parts;
    const onProgress = (): void => this.#hangDetector.onProgress();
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

  /**
   * Skips idle time in a loop. It resolves after stop(), once the polled processes have answered or exited.
   */
  async run(): Promise<void> {
    const { summary } = this.#parts;
    let lastMs = machineMs();
    for (let failures = 0, idleFailures = 0, hasJumped = false; !this.#isStopped; ) {
      // There is no wait after a jump, because processes learn of the jump only from the next poll.
      if (!hasJumped) await this.#awaitSilence();
      const silentMs = machineMs();
      // Up to two polling rounds are made, because the first usually finds that code has run since the last
      // attempt.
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
      // In the summary, the time until the first round ends is attributed to the process that was busy.
      if (first !== null) summary.addRealTime(first, askedMs - lastMs);
      else summary.addRealTime({ kind: 'computing', what: '' }, silentMs - lastMs);
      summary.addRealTime(hold ?? { kind: 'short', what: '' }, nowMs - (first === null ? silentMs : askedMs));
      summary.addRemedies(this.#parts.nodes.remedies, nowMs - lastMs);
      lastMs = nowMs;
    }
  }

  /**
   * Waits until the nodes have no traffic. Before that, polling cannot find all processes idle and only slows
   * them.
   */
  async #awaitSilence(): Promise<void> {
    const { nodes } = this.#parts;
    while (nodes.traffic !== this.#trafficAtPause && !this.#isStopped) {
      this.#trafficAtPause = nodes.traffic;
      await sleep(SILENCE_MS);
    }
  }

  /**
   * After a jump, polls only the processes whose timers are due. That cannot prove that all are idle, so a
   * full round follows.
   */
  async #wakeDue(): Promise<Hold | null> {
    const { members } = this.#parts;
    const soonMs = machineMs() + this.#offsetMs + 2 * NOTIFY_DELAY_MS;
    const isDue = ({ nextMs }: Answer): boolean => nextMs !== null && nextMs < soonMs;
    const count = members.all.filter(({ answer }) => answer === null || isDue(answer)).length;
    if (count === 0 || count === members.all.length) return await this.#round();
    const timer = startRealTimer(NOTIFY_DELAY_MS, () => members.tell());
    const slowest = await members.ask(isDue);
    timer.cancel();
    return { kind: 'computing', what: '', who: slowest?.name };
  }

  /** Polls all processes and threads. Returns null if nothing has happened since the previous round. */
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
    const overdueAfterMs = nodes.isAdvanceOverdue(maxHoldMs) ? maxHoldMs : null;
    if (members.all.some(({ answer }) => answer?.hold)) return null;
    return (await children.scan(members.all, overdueAfterMs)) ? await this.#round() : null;
  }

  /** Returns why the clock may not jump although all Node.js processes are idle, or null if it may. */
  #obstacle(): Hold | null {
    const { members, connections, children, nodes, journal, maxHoldMs } = this.#parts;
    const { all } = members;
    journal.catchUp();
    // connections.hold() also prunes closed connections, so it is called before any early return.
    const onSockets = connections.hold(nodes.isAdvanceOverdue(maxHoldMs));
    for (const { doubt, answer, name: who } of all) {
      if (doubt !== null) return { kind: 'timers', what: doubt, who };
      if (answer?.hold) return { ...answer.hold, who };
    }
    return children.hold ?? onSockets ?? (nodes.isCalled ? { kind: 'call', what: '' } : null);
  }

  /** Jumps the clock to the next timer. Returns null on success, and otherwise the reason for not jumping. */
  #jump(): Hold | null {
    const { members, connections, nodes, file, summary, maxHoldMs } = this.#parts;
    if (this.#isStopped) return HANG;
    const answers = members.all.map(({ answer }) => answer as Answer);
    const { activity, traffic } = nodes;
    // A pending wait such as advance('30d') counts as activity, so that it is not mistaken for a hang.
    if (traffic !== this.#traffic || Number.isFinite(nodes.msToNextWait)) this.#hangDetector.onTraffic();
    this.#traffic = traffic;
    // Lock the clock offset, so that a process that wakes during the jump waits for the new value. If one has
    // woken already, its timer is due, and the code below finds no time to skip.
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
      const verdict = this.#hangDetector.judge({
        gapMs,
        isAwaited,
        goalMs: goals.length === 0 ? null : Math.max(...goals),
      });
      this.#hasPaused = verdict === 'rest' && !this.#hasPaused;
      if (verdict === 'stop' || this.#hasPaused) return HANG;
      if (nodes.leavesClientBehind(maxHoldMs, (port) => connections.isOfMember(port)))
        summary.notice(SKIPPED_PAST_CLIENT);
      const skippedMs = nodes.skip(gapMs);
      this.#offsetMs += skippedMs;
      this.#hangDetector.onJump(skippedMs);
      summary.addJump(skippedMs);
      debug('the common clock jumps by %d ms', skippedMs);
      return null;
    } finally {
      file.publish(this.#offsetMs);
    }
  }
}

/**
 * Returns the milliseconds to wait before the next attempt to jump.
 * @param idleFailures how many attempts in a row have failed although all Node.js processes were idle.
 */
function pauseAfter(hold: Hold, failures: number, idleFailures: number): number {
  if (hold === HANG) return HANG_PAUSE_MS;
  const pauseMs = Math.min(
    1 + failures / TRIES_PER_MS,
    BUSY_PAUSE_MS + idleFailures / TRIES_PER_MS,
    IDLE_PAUSE_MS,
  );
  // The pause grows faster for a starting process: Node.js takes tens of milliseconds to start, and each
  // attempt reads the process table.
  return hold.kind === 'starting' ? Math.max(pauseMs, Math.min(2 ** idleFailures, BUSY_PAUSE_MS)) : pauseMs;
}

function sleep(ms: number): Promise<void> {
  return new Promise((wake) => void startRealTimer(Math.floor(ms), wake));
}

/** The state to which `betweenTests: 'rollback'` returns the nodes of one deployment. */
import type { TestDataLoader } from '../../../api/between-tests-plan.js';
import { warn } from '../../../runtime/warning.js';
import type { Session } from '../../../server/commands/session.js';
import { fromByteString } from '../../../server/resp/byte-string.js';
import { NO_REPLY } from '../../../server/resp/reply.js';
import type { ExecutedCommand } from '../clients/interceptor.js';
import type { Kit } from '../kit.js';
import { type HookCommand, type HookReplayStep, hookCommandOf, replayHookCommand } from './hook-commands.js';
import { IdleQueuePolls } from './idle-polls.js';
import { KeyCleanupDetector } from './key-cleanups.js';
import { saveCurrentData } from './test-data.js';

export class RollbackState {
  readonly #kit: Kit;
  #data: TestDataLoader;
  /** The recorded commands of hooks, which the next restore() repeats on the saved data. */
  readonly #steps: HookReplayStep[] = [];
  readonly #polls = new IdleQueuePolls();
  /**
   * The latest date, on the nodes' clock, at which the data was saved after a set-up such as `beforeAll`. It
   * is used to compute how far the tests have advanced the clock since.
   */
  #savedAtMs: number;
  #hasWarned = false;
  /** The connections that were open at the latest restore(). */
  #earlierSessions = new WeakSet<Session>();

  /** Saves the present state. @throws RedisTestClusterError INVALID_ARGUMENT if a master is down. */
  constructor(kit: Kit) {
    this.#kit = kit;
    this.#data = saveCurrentData(kit);
    this.#savedAtMs = kit.clockController.clock.nowMs();
    this.stopRecording();
  }

  readonly restore: TestDataLoader = () => {
    const kit = this.#kit;
    this.#earlierSessions = new WeakSet(kit.builtIn.flatMap(({ node }) => [...node.sessions.values()]));
    this.#data();
    this.#polls.beginTest(kit.clockController.clock.nowMs());
    if (this.#steps.length === 0) return;
    const steps = this.#steps.splice(0);
    const omittedPolls = new Set<string>();
    while (!this.#tryRepeat(steps, omittedPolls)) this.#data();
    this.#data = saveCurrentData(kit);
  };

  /**
   * Saves the data again, to include what a hook or a fixture has written since restore(). If the hook has
   * started an application, this waits for its start-up commands and includes them too. Writes during that
   * wait are left out if their connection was already open at restore().
   */
  async saveAgain(waitMs: number): Promise<void> {
    const kit = this.#kit;
    await kit.time.settle();
    try {
      this.#data = saveCurrentData(kit);
    } catch {
      // Saving fails if the hook has stopped a master. Restart it, as the rollback would anyway, and retry.
      await kit.lifecycle.endOutage(waitMs);
      this.#data = saveCurrentData(kit);
    }
    const isNew = (session: Session): boolean => !this.#earlierSessions.has(session);
    this.startRecording(isNew);
    await kit.clients.reconnecting.untilStarted(waitMs, isNew).finally(() => this.stopRecording());
    this.#savedAtMs = Math.max(this.#savedAtMs, kit.clockController.clock.nowMs());
  }

  /** Starts to record write commands, so that the next restore() repeats them on the saved data. */
  startRecording(counts: (session: Session) => boolean = () => true): void {
    const { clock } = this.#kit.clockController;
    const testsMs = Math.max(0, clock.nowMs() - this.#savedAtMs);
    const searches = new KeyCleanupDetector(this.#kit);
    this.#kit.clients.onExecuted = (node, session, call) => {
      if (!counts(session)) return;
      const cleanup = searches.onCommand(node, session.dbIndex, call);
      if (cleanup !== null) this.#steps.push(cleanup);
      const command = hookCommandOf(node, session, call);
      if (command === null) return;
      const repeat = isIdle(call) ? this.#polls.backdate(command, clock.nowMs(), testsMs) : command;
      this.#steps.push(() => [repeat]);
    };
  }

  /** Stops recording write commands, and watches the tests' commands to learn which are a job queue's polls. */
  stopRecording(): void {
    const { clients, clockController } = this.#kit;
    clients.onExecuted = (node, session, call) => {
      // Look for polls only in virtual time. Otherwise the timestamps that clients send do not follow the
      // nodes' clock.
      const command = clockController.hasOwner && isIdle(call) ? hookCommandOf(node, session, call) : null;
      if (command !== null) this.#polls.count(command, clockController.clock.nowMs());
    };
  }

  /**
   * Repeats the recorded commands of hooks on the saved data.
   *
   * A job queue's poll among them can take a job, even with its timestamps moved back. That happens without
   * `startTime`, when a later describe block saves the data at a date at which the job is overdue.
   * @returns false if a poll has locked a job. That poll is added to `omittedPolls` for the next attempt.
   */
  #tryRepeat(steps: readonly HookReplayStep[], omittedPolls: Set<string>): boolean {
    for (const step of steps)
      for (const command of step()) {
        const { pollId } = command;
        if (pollId !== undefined && omittedPolls.has(pollId)) continue;
        const job = replayHookCommand(this.#kit, command);
        if (job === 'locked' && pollId !== undefined) {
          omittedPolls.add(pollId);
          return false;
        }
        if (job !== null) this.#warnOfTakenJob(command);
      }
    return true;
  }

  #warnOfTakenJob({ command, argv }: HookCommand): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const [key] = command.keyPositions(argv).map((position) => argv[position]);
    const where = key === undefined ? '' : ` for the key ${JSON.stringify(fromByteString(key))}`;
    warn(
      `betweenTests: 'rollback' has repeated the commands of an afterAll hook on the saved data. There, ${command.fullName.toUpperCase()}${where} has taken a job that no worker has received, so later tests may find that job active or stalled. Move the hook's work to afterEach.`,
    );
  }
}

/** Whether a command has ended without changing any data. */
function isIdle({ hasChanged, reply }: ExecutedCommand): boolean {
  return !hasChanged && reply !== NO_REPLY;
}

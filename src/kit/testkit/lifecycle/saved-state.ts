/** The state to which `betweenTests: 'rollback'` returns the nodes of one deployment. */
import type { TestData } from '../../../api/between-tests-plan.js';
import type { Session } from '../../../server/commands/session.js';
import type { Kit } from '../kit.js';
import { type HookCommand, hookCommandOf, runAgain } from './hook-commands.js';
import { savePresentData } from './test-data.js';

export class SavedState {
  readonly #kit: Kit;
  #data: TestData;
  /** The next restore() applies these to the saved data. */
  readonly #commands: HookCommand[] = [];
  /** The connections that were open at the latest restore(). */
  #earlierSessions = new WeakSet<Session>();

  /** Saves the present state. @throws RedisTestClusterError INVALID_ARGUMENT if a master is down. */
  constructor(kit: Kit) {
    this.#kit = kit;
    this.#data = savePresentData(kit);
  }

  readonly restore: TestData = () => {
    const kit = this.#kit;
    this.#earlierSessions = new WeakSet(kit.builtIn.flatMap(({ node }) => [...node.sessions.values()]));
    this.#data();
    if (this.#commands.length === 0) return;
    runAgain(kit, this.#commands.splice(0));
    this.#data = savePresentData(kit);
  };

  /**
   * Saves what a hook or a fixture has written since restore(). An application that it has started gets time to
   * finish its start, but what older connections write during that wait is left out.
   */
  async saveAgain(waitMs: number): Promise<void> {
    const kit = this.#kit;
    await kit.time.settle();
    try {
      this.#data = savePresentData(kit);
    } catch {
      // The hook has stopped a master, which the rollback is about to start anyway.
      await kit.life.endOutage(waitMs);
      this.#data = savePresentData(kit);
    }
    this.startRecording((session) => !this.#earlierSessions.has(session));
    await kit.clients.returning.untilStarted(waitMs).finally(() => this.stopRecording());
  }

  /** Adds the write commands from now on to the saved state, although they run on other data. */
  startRecording(counts: (session: Session) => boolean = () => true): void {
    this.#kit.clients.onExecuted = (node, session, call) => {
      const command = counts(session) ? hookCommandOf(node, session, call) : null;
      if (command !== null) this.#commands.push(command);
    };
  }

  stopRecording(): void {
    this.#kit.clients.onExecuted = null;
  }
}

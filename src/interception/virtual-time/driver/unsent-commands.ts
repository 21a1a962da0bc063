/**
 * Makes the clock wait for a command in the offline queue of a client that was created before inVirtualTime()
 * and has lost its connection. Such a client reconnects on a real timer, so no socket or timer in virtual
 * time reveals the command. It is recognised by its promise instead.
 */
import { promiseHooks } from 'node:v8';
import type { Kit } from '../../../kit/components/kit.js';
import { isCreatingCommandPromise } from '../../../runtime/command-promises.js';
import { hasDroppedClient } from '../../../server/io/dropped-clients.js';
import type { Application } from '../application.js';
import { currentApplication } from '../context.js';

export class OfflineQueueWatcher {
  readonly #kit: Kit;
  readonly #application: Application;
  /**
   * The promises of the commands that have no reply yet. Each maps to the value of #moves at its creation, or
   * to null once check() has examined it.
   */
  readonly #pending = new Map<object, number | null>();
  #stopWatching: (() => void) | null = null;

  constructor(kit: Kit, application: Application) {
    this.#kit = kit;
    this.#application = application;
    this.#watchIfNeeded();
  }

  /**
   * Looks for commands in an offline queue. Call it when the application is idle.
   * @returns whether it has found a command that the clock has to wait for.
   */
  check(): boolean {
    this.#watchIfNeeded();
    const { connections, work } = this.#application;
    // A client in virtual time may be waiting to reconnect too, and needs the clock for that.
    const areAllConnected = connections.attempts === connections.count;
    let hasFound = false;
    for (const [command, moves] of this.#pending) {
      if (moves === null) continue;
      if (moves !== this.#moves || !areAllConnected) {
        this.#pending.delete(command);
        continue;
      }
      this.#pending.set(command, null);
      work.holdWhile(
        command,
        {
          kind: 'work',
          what: 'a command of a client that connected before the call, and is waiting to reconnect in real time',
        },
        () => this.#pending.has(command) && hasDroppedClient(this.#kit.clockController),
      );
      hasFound = true;
    }
    return hasFound;
  }

  close(): void {
    this.#stopWatching?.();
    this.#pending.clear();
  }

  /**
   * The number of in-memory writes and connection attempts so far. If it has grown since a command was
   * created, the command is assumed not to be stuck in a client's offline queue.
   */
  get #moves(): number {
    return this.#application.connections.attempts + this.#application.connections.writes;
  }

  /**
   * Watches new promises for commands, but only while a client in real time has lost its connection, because
   * a stack for each promise is expensive.
   */
  #watchIfNeeded(): void {
    // Stop watching once an in-memory connection has been lost. Its client may need the clock to reconnect,
    // so check() no longer stops the clock for queued commands.
    if (this.#application.connections.hasLostOne && this.#pending.size === 0) {
      this.#stopWatching?.();
      this.#stopWatching = null;
      return;
    }
    if (this.#stopWatching !== null || !hasDroppedClient(this.#kit.clockController)) return;
    const init = (promise: object, parent: object | undefined): void => {
      if (parent !== undefined || currentApplication() !== this.#application) return;
      if (this.#application.connections.hasLostOne) return;
      if (isCreatingCommandPromise(init)) this.#pending.set(promise, this.#moves);
    };
    const settled = (promise: object): void => void this.#pending.delete(promise);
    this.#stopWatching = promiseHooks.createHook({ init, settled }) as () => void;
  }
}

/** A server that somebody else runs: it is asked, and left as it is. */
import { RedisTestClusterError } from '../../base/error.js';
import type { Place } from '../process/place.js';
import type { ServerCommands } from '../process/server-commands.js';
import type { ServerRunner } from '../process/server-runner.js';

const PATIENCE_MS = 2000;

export class RunningServer implements ServerRunner {
  readonly place: Place;
  readonly bus = null;
  readonly patienceMs = PATIENCE_MS;
  readonly #identity: () => Uint8Array;

  /** @param identity what is known of its cluster, as nodes.conf has it. */
  constructor(place: Place, identity: () => Uint8Array) {
    this.place = place;
    this.#identity = identity;
  }

  identity(): Uint8Array {
    return this.#identity();
  }

  start(): Promise<void> {
    return Promise.resolve();
  }

  problem(): null {
    return null;
  }

  /** The handle refuses both before it comes here. */
  pause(): void {}

  resume(): void {}

  /** It closes the connection instead of answering. */
  async shutDown(commands: ServerCommands): Promise<void> {
    const reply = await commands.run('SHUTDOWN', 'NOSAVE', 'NOW').catch(() => null);
    if (reply instanceof Error) throw new RedisTestClusterError('COMMAND_FAILED', reply.message);
  }

  end(): Promise<void> {
    return Promise.resolve();
  }
}

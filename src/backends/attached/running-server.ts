/** A server that somebody else runs: it is asked, and left as it is. */
import { RedisTestClusterError } from '../../base/error.js';
import type { Place } from '../process/place.js';
import { ServerCommands } from '../process/server-commands.js';
import type { ServerRunner } from '../process/server-runner.js';
import { whileAwake, within } from '../process/while-awake.js';

const PATIENCE_MS = 2000;

export class RunningServer implements ServerRunner {
  /** It changes when the node comes back at another address. */
  place: Place;
  readonly bus = null;
  readonly patienceMs = PATIENCE_MS;
  readonly startLimitMs = PATIENCE_MS;
  readonly #identity: () => Uint8Array;

  /** @param identity what is known of its cluster, as nodes.conf has it. */
  constructor(place: Place, identity: () => Uint8Array) {
    this.place = place;
    this.#identity = identity;
  }

  async replies(): Promise<boolean> {
    const probe = new ServerCommands(this.place);
    const reply = await within(PATIENCE_MS, probe.run('PING')).catch(() => undefined);
    probe.close();
    return reply !== undefined;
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
    const reply = await whileAwake(() => commands.run('SHUTDOWN', 'NOSAVE', 'NOW')).catch(() => null);
    if (reply instanceof Error) throw new RedisTestClusterError('COMMAND_FAILED', reply.message);
  }

  end(): Promise<void> {
    return Promise.resolve();
  }
}

/**
 * Detects loops that poll with node.command(). A built-in node answers command() without a turn of the event
 * loop. A loop that polls with it would therefore starve the client or the timer that it waits for, and the
 * runner's timeout too.
 */
import type { CommandArgument } from '../../../api/types/nodes.js';

/**
 * How often node.command() can repeat a command before that counts as polling, and yields to the event loop.
 * Yielding sooner could change the order of events in a test that does not poll.
 */
const FREE_REPEATS = 1000;
/**
 * The number of distinct recent commands that are remembered, since one pass of a polling loop may send
 * several.
 */
const REMEMBERED = 16;
/**
 * The number of characters of each argument that are compared. Longer arguments are values, which a poll does
 * not send.
 */
const COMPARED_LENGTH = 100;

export class PollingDetector {
  readonly #recent: string[] = [];
  #repeats = 0;

  /**
   * Records a command, and returns whether it is a poll that should yield to the event loop before it
   * resolves.
   */
  onReply(args: readonly CommandArgument[], reply: unknown): boolean {
    const words = args
      .slice(0, 4)
      .map((word) => (typeof word === 'object' ? '' : String(word).slice(0, COMPARED_LENGTH)));
    // An integer reply is compared too, because a loop around INCR or RPUSH makes progress and is no poll.
    const text = `${words.join(' ')} ${typeof reply === 'number' ? reply : ''}`;
    if (this.#recent.includes(text)) return ++this.#repeats > FREE_REPEATS;
    if (this.#recent.push(text) > REMEMBERED) this.#recent.shift();
    this.#repeats = 0;
    return false;
  }
}

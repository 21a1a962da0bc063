/** A client that writes to one slot through redirections, and repeats each acknowledged write on a server without faults. */
import type { Cluster, TestNode } from '../../src/index.js';
import type { Random } from '../../src/server/time/random.js';
import { pick } from './lost-writes-law.js';

type Command = readonly [string, ...(string | number)[]];

const STRINGS = ['{a}s', '{a}t', '{a}u'];
const KEYS = [...STRINGS, '{a}hash', '{a}list'];
const SCRIPT = "redis.call('INCRBY', KEYS[2], ARGV[1]) return redis.call('DEL', KEYS[1]) == 1 or 'absent'";
/** TTLs are multiples of this, so the time that a run takes does not show. */
const TTL_STEP_S = 100_000;

export class ModelClient {
  /** What has happened, for the message of a failure. */
  readonly story: string[] = [];
  /**
   * The keys that were written while they, or a key of the same write, differed from the model. Such a loss cannot be
   * undone.
   */
  readonly overwritten = new Set<string>();
  /** The keys that a write may have made from a key that differed. The loss is listed under that other key. */
  readonly derived = new Set<string>();
  readonly flushed = new Set<string>();
  sawRollback = false;
  readonly #cluster: Cluster;
  readonly #model: TestNode;
  readonly #random: Random;
  #count = 0;

  constructor(cluster: Cluster, model: TestNode, random: Random) {
    this.#cluster = cluster;
    this.#model = model;
    this.#random = random;
  }

  async write(): Promise<void> {
    const commands = this.#nextWrite();
    const keys = KEYS.filter((key) => commands.flat().includes(key));
    const isBlind = ['SET', 'DEL'].includes(commands[0]?.[0] ?? '');
    const wrong = isBlind ? [] : await this.differing(keys);
    const answer = await this.#send(commands);
    // A command that has changed nothing is no write.
    if (answer === null || answer.reply === null) return;
    if (answer.reply === 0 && commands[0]?.[0] !== 'HSET') return;
    this.story.push(`${answer.node.name}: ${commands.flat().join(' ')}`);
    // A script's deletion that has found no key does not count as a write either.
    const effects: readonly Command[] =
      answer.reply === 'absent' ? [['INCRBY', ...commands.flat().slice(-2)]] : commands;
    for (const command of effects) await this.#model.command(...command).catch(() => undefined);
    for (const key of wrong.length > 0 ? keys : []) {
      this.overwritten.add(key);
      if (!wrong.includes(key)) this.derived.add(key);
    }
  }

  async noteRollback(): Promise<void> {
    if (this.sawRollback || this.#cluster.lostWrites().every(({ reason }) => reason === 'stranded')) return;
    this.sawRollback = (await this.differing()).length > 0;
  }

  /** FLUSHALL deletes the keys that clients read from that node. */
  async flush(node: TestNode): Promise<void> {
    const wrong = await this.differing();
    const served: string[] = [];
    for (const key of KEYS) {
      const answer = await this.#send([['EXISTS', key]]);
      if (answer === null) return;
      if (answer.node === node && answer.reply === 1) served.push(key);
    }
    await node.command('FLUSHALL');
    for (const key of wrong) this.overwritten.add(key);
    for (const key of served) {
      this.flushed.add(key);
      await this.#model.command('DEL', key);
    }
  }

  /**
   * The keys whose values differ from what the acknowledged writes should have left. A key that cannot be read counts
   * as absent.
   */
  async differing(keys = KEYS): Promise<string[]> {
    const found: string[] = [];
    for (const key of keys) {
      const served = await reading(key, async (command) => (await this.#send([command]))?.reply);
      if (served !== (await reading(key, (command) => this.#model.command(...command)))) found.push(key);
    }
    return found;
  }

  #nextWrite(): readonly Command[] {
    const random = this.#random;
    const [any, one] = [pick(random, KEYS), pick(random, STRINGS)];
    const other = pick(
      random,
      STRINGS.filter((key) => key !== one),
    );
    const value = 1000 * ++this.#count;
    return pick<readonly Command[]>(random, [
      [['SET', one, value]],
      [['DEL', any]],
      [['DEL', one]],
      [['INCR', one]],
      [['EXPIRE', any, this.#count * TTL_STEP_S]],
      [['RENAME', one, other]],
      [['HSET', '{a}hash', random.below(2), value]],
      [['HDEL', '{a}hash', random.below(2)]],
      [['RPUSH', '{a}list', value]],
      [['LPOP', '{a}list']],
      [['MULTI'], ['SET', one, value], ['INCR', pick(random, [one, other])], ['EXEC']],
      [['EVAL', SCRIPT, 2, one, other, value]],
    ]);
  }

  /** @returns the last reply; null after an error or endless redirections. */
  async #send(commands: readonly Command[]): Promise<{ node: TestNode; reply: unknown } | null> {
    let node: TestNode | undefined = this.#cluster.nodeForKey('a');
    let isAsking = false;
    for (let hop = 0; hop < 4 && node?.isRunning === true; hop++) {
      try {
        if (isAsking) await node.command('ASKING');
        let reply: unknown;
        for (const command of commands) reply = await node.command(...command);
        return { node, reply };
      } catch (error) {
        if (commands.length > 1) await node.command('DISCARD').catch(() => undefined);
        const [, kind, port] = /(ASK|MOVED) \d+ \S*:(\d+)/.exec(String(error)) ?? [];
        isAsking = kind === 'ASK';
        node = this.#cluster.nodes.find((one) => one.port === Number(port));
      }
    }
    return null;
  }
}

async function reading(key: string, send: (command: Command) => Promise<unknown>): Promise<string> {
  const ttl = Number((await send(['TTL', key])) ?? -2);
  if (ttl === -2) return 'absent';
  const command: Command =
    key === '{a}list' ? ['LRANGE', key, 0, -1] : key === '{a}hash' ? ['HMGET', key, 0, 1] : ['GET', key];
  return JSON.stringify([Math.round(ttl / TTL_STEP_S), await send(command)]);
}

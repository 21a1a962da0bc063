/**
 * A client whose writes each store a unique token, which other commands then move, consume, expire or evict. By reading the data
 * before and after a rollback it knows which acknowledged writes it has lost, without any knowledge of replication.
 */
import { once } from 'node:events';
import type { TestNode } from '../../src/index.js';
import type { Random } from '../../src/server/time/random.js';
import { pick, TAG } from './lost-writes-law.js';

const LISTS = ['waiting', 'active', 'done'].map((name) => `${TAG}${name}`);
const SETS = ['online', 'away'].map((name) => `${TAG}${name}`);
const HASH = `${TAG}sessions`;
const TOKENS = /token-\d+/g;

const PUSH = "return redis.call('RPUSH', KEYS[1], ARGV[1])";
const PUSH_AND_FAIL = "redis.call('RPUSH', KEYS[1], ARGV[1]) return redis.error_reply('ERR too late')";
const MOVE = "return redis.call('RPOPLPUSH', KEYS[1], KEYS[2])";
const POP_AND_PUSH =
  "local job = redis.call('LPOP', KEYS[1]) if job then redis.call('RPUSH', KEYS[2], job) end";
const READS = {
  string: ['GET'],
  list: ['LRANGE', '0', '-1'],
  set: ['SMEMBERS'],
  hash: ['HKEYS'],
} as const;

export function tokensIn(text: string): string[] {
  return text.match(TOKENS) ?? [];
}

/** The tokens that a client can read from the node. */
export async function tokensOn(node: TestNode): Promise<Set<string>> {
  const values: unknown[] = [];
  for (const key of (await node.command('KEYS', '*')) as string[]) {
    const [command, ...args] = READS[(await node.command('TYPE', key)) as keyof typeof READS];
    values.push(await node.command(command, key, ...args));
  }
  return new Set(tokensIn(values.join()));
}

export class TokenClient {
  readonly acknowledged = new Set<string>();
  readonly #random: Random;
  /** Keys that hold one token, or held one. */
  readonly #strings: string[] = [];
  #count = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  async act(node: TestNode): Promise<void> {
    const what = this.#random.below(20);
    if (what < 8) await this.#send(node, [this.#store()]);
    else if (what < 14) await this.#send(node, [this.#move()]);
    else if (what < 16) await this.#send(node, [['MULTI'], this.#store(), this.#move(), ['EXEC']]);
    else if (what < 17)
      await this.#send(node, [['EVAL', PUSH_AND_FAIL, '1', this.#of(LISTS), this.#token()]]);
    else if (what < 19) await this.#sendUnanswered(node);
    else await evictVolatileKeys(node);
  }

  #store(): string[] {
    const token = this.#token();
    const string = (): string => this.#newString();
    return pick(this.#random, [
      () => ['SET', string(), token],
      () => ['SET', string(), token, 'PX', this.#of(['100', '3600000'])],
      () => ['RPUSH', this.#of(LISTS), token],
      () => ['LPUSH', this.#of(LISTS), token],
      () => ['SADD', this.#of(SETS), token],
      () => ['HSET', HASH, token, 'open'],
      () => ['HSETEX', HASH, 'PX', '100', 'FIELDS', '1', token, 'open'],
      () => ['EVAL', PUSH, '1', this.#of(LISTS), token],
    ])();
  }

  /** Returns a command that moves, copies or deletes tokens. It contains no token, except to select a member. */
  #move(): string[] {
    const lists = (): string[] => [this.#of(LISTS), this.#of(LISTS)];
    const string = (): string => this.#strings.at(-1 - this.#random.below(3)) ?? `${TAG}none`;
    const member = (): string => `token-${this.#count - this.#random.below(4)}`;
    return pick(this.#random, [
      () => ['LMOVE', ...lists(), 'LEFT', 'RIGHT'],
      () => ['EVAL', MOVE, '2', ...lists()],
      () => ['EVAL', POP_AND_PUSH, '2', ...lists()],
      () => ['SMOVE', this.#of(SETS), this.#of(SETS), member()],
      () => ['SUNIONSTORE', this.#of(SETS), ...SETS],
      () => ['RENAME', string(), this.#newString()],
      () => ['COPY', string(), this.#newString()],
      () => ['RENAME', ...lists()],
      () => ['LPOP', this.#of(LISTS)],
      () => ['HDEL', HASH, member()],
      () => ['DEL', this.#of([string(), ...LISTS])],
    ])();
  }

  /** Only two commands can fail: a RENAME without its source, which stores no token, and PUSH_AND_FAIL. */
  async #send(node: TestNode, commands: readonly string[][]): Promise<void> {
    for (const argv of commands) {
      const isAnswered = await node.command(...argv).then(
        () => true,
        () => false,
      );
      if (isAnswered && storesToken(argv))
        for (const token of tokensIn(argv.join())) this.acknowledged.add(token);
    }
  }

  async #sendUnanswered(node: TestNode): Promise<void> {
    const client = node.createConnection().on('error', () => undefined);
    const push = `RPUSH ${this.#of(LISTS)} ${this.#token()}\r\n`;
    const spec = pick(this.#random, [
      { reset: 'reply' },
      { stall: 'reply' },
      { hold: 'reply' },
      { truncate: 2 },
      null,
    ] as const);
    if (spec === null) {
      client.write(`CLIENT REPLY SKIP\r\n${push}PING\r\n`);
      await once(client, 'data');
      client.destroy();
      return;
    }
    using fault = node.inject(spec, { command: 'RPUSH' });
    client.write(push);
    await fault.whenHit();
    client.destroy();
  }

  #token(): string {
    return `token-${++this.#count}`;
  }

  #newString(): string {
    const key = `${TAG}string${this.#strings.length}`;
    this.#strings.push(key);
    return key;
  }

  #of(choices: readonly string[]): string {
    return pick(this.#random, choices);
  }
}

/** Whether the command stores its token, if it has one, for the first time. */
export function storesToken([command]: readonly string[]): boolean {
  return command !== 'SMOVE' && command !== 'HDEL';
}

async function evictVolatileKeys(node: TestNode): Promise<void> {
  await node.command('CONFIG', 'SET', 'maxmemory-policy', 'volatile-ttl', 'maxmemory', 1);
  await node.command('PING');
  await node.command('CONFIG', 'SET', 'maxmemory', 0);
}

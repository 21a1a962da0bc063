/**
 * Runs random steps on a real redis-server and on a node of ours. The run is cut into rounds that begin with empty
 * databases: each has a seed of its own, from which it can be repeated, and is what a failure is shrunk from.
 */
import { Random } from '../../../src/server/time/random.js';
import { formatCall, REPORTS_ALL_DIFFERENCES, ServerPair, type Version } from '../compare.js';
import { parseTypedReply } from '../typed-reply.js';
import { isStablePayload } from './comparison.js';
import { Coverage } from './coverage.js';
import { DeclaredCommands } from './declared.js';
import { Dice } from './dice.js';
import { preparedStep, RandomSteps, readAllKeysSteps, type Step } from './steps.js';

const STEPS_OF_A_ROUND = 1200;
/** Steps between two comparisons of the whole key space. */
const STEPS_OF_A_BATCH = 200;
const ATTEMPTS_PER_HOLE = 5000;
const MAX_PAYLOADS = 40;
const MAX_DIFFERENCES = REPORTS_ALL_DIFFERENCES ? 12 : 1;

/**
 * Settings that make encodings change early. Both servers use them for a round. Every release knows the `ziplist`
 * names.
 */
const SETTINGS: readonly Readonly<Record<string, string>>[] = [
  {},
  {},
  { 'hash-max-ziplist-entries': '6', 'zset-max-ziplist-entries': '8', 'list-max-ziplist-size': '4' },
  { 'hash-max-ziplist-value': '20', 'zset-max-ziplist-value': '5', 'list-max-ziplist-size': '-1' },
  { 'stream-node-max-entries': '7', 'list-compress-depth': '1', 'list-max-ziplist-size': '3' },
  { 'stream-node-max-bytes': '300', 'hll-sparse-max-bytes': '100', 'list-max-ziplist-size': '128' },
];
const DEFAULTS: Readonly<Record<string, string>> = {
  'hash-max-ziplist-entries': '512',
  'hash-max-ziplist-value': '64',
  'zset-max-ziplist-entries': '128',
  'zset-max-ziplist-value': '64',
  'list-max-ziplist-size': '-2',
  'list-compress-depth': '0',
  'stream-node-max-entries': '100',
  'stream-node-max-bytes': '4096',
  'hll-sparse-max-bytes': '3000',
};

export interface RunOptions {
  readonly seed: number;
  readonly rounds: number;
  readonly cluster: boolean;
  readonly protocol: 2 | 3;
}

export class Lockstep {
  readonly version: Version;
  readonly #pair: ServerPair;
  readonly #options: RunOptions;
  readonly #declared: DeclaredCommands;
  readonly coverage: Coverage;
  #commands = 0;

  private constructor(pair: ServerPair, options: RunOptions) {
    this.version = pair.version;
    this.#pair = pair;
    this.#options = options;
    this.#declared = new DeclaredCommands(pair.version);
    this.coverage = new Coverage(this.#declared.all, options.cluster);
  }

  static async start(options: RunOptions): Promise<Lockstep> {
    const config = { 'enable-debug-command': 'yes', databases: '2' };
    const { cluster } = options;
    const pair = await ServerPair.start({
      cluster,
      config: cluster ? { 'enable-debug-command': 'yes' } : config,
    });
    return new Lockstep(pair, options);
  }

  /** @returns how many commands were compared; throws with the shortest history found that ends in a difference. */
  async run(): Promise<number> {
    const differences: string[] = [];
    for (let round = 0; round < this.#options.rounds; round++) {
      const difference = await this.#round(this.#options.seed + round);
      if (difference !== null) differences.push(difference);
      if (differences.length === MAX_DIFFERENCES) break;
    }
    if (differences.length > 0) throw new Error(differences.join('\n\n'));
    return this.#commands;
  }

  /** Aims commands at the forms that have not had a reply with data yet. Throws when replies differ. */
  async closeHoles(): Promise<void> {
    const dice = new Dice(new Random(this.#options.seed));
    await this.#begin({});
    for (let attempt = 0; attempt < ATTEMPTS_PER_HOLE && this.coverage.holes.length > 0; attempt++) {
      const steps = this.coverage.holes.map((form) => preparedStep(this.#declared, dice, form));
      const { difference } = await this.#play(steps);
      if (difference !== null)
        throw new Error(await this.#describe(this.#options.seed, {}, steps.slice(0, difference.at + 1)));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pair.stop();
  }

  /** @returns the first difference, told as briefly as it can be repeated, or null. */
  async #round(seed: number): Promise<string | null> {
    const dice = new Dice(new Random(seed));
    const settings = dice.oneOf(SETTINGS);
    const payloads: string[] = [];
    const source = new RandomSteps(dice, {
      databases: !this.#options.cluster,
      version: this.version,
      payloads,
    });
    const history: Step[] = [];
    await this.#begin(settings);
    for (let done = 0; done < STEPS_OF_A_ROUND; done += STEPS_OF_A_BATCH) {
      const steps = Array.from({ length: STEPS_OF_A_BATCH }, () => source.next());
      const seen = readAllKeysSteps();
      const batch = [...steps, ...seen];
      const { difference, replies } = await this.#play(batch);
      history.push(...batch);
      if (difference !== null) {
        const before = history.slice(0, history.length - batch.length + difference.at + 1);
        return this.#describe(seed, settings, before);
      }
      keepPayloads(payloads, batch, replies);
    }
    return null;
  }

  /** Starts a round with empty databases, the chosen protocol and these settings, and without any earlier state. */
  async #begin(settings: Readonly<Record<string, string>>): Promise<void> {
    const wanted = Object.entries({ ...DEFAULTS, ...settings });
    const { theirs, ours } = await this.#pair.exchange([
      ['RESET'],
      ['HELLO', String(this.#options.protocol)],
      ['FLUSHALL'],
      ...wanted.map((directive) => ['CONFIG', 'SET', ...directive]),
    ]);
    const isRefused = [...theirs.slice(2), ...ours.slice(2)].some((reply) => reply.toString() !== '+OK\r\n');
    if (isRefused)
      throw new Error(`a round could not begin: ${Buffer.concat([...theirs, ...ours]).toString()}`);
  }

  async #play(
    steps: readonly Step[],
  ): Promise<{ difference: { at: number; text: string } | null; replies: Buffer[] }> {
    const calls = steps.flatMap((step) => step.calls);
    const { theirs, ours } = await this.#pair.exchange(calls);
    this.#commands += calls.length;
    for (const [index, call] of calls.entries()) this.coverage.record(call, theirs[index] as Buffer);
    let at = 0;
    for (const [index, step] of steps.entries()) {
      const end = at + step.calls.length;
      const theirPart = theirs.slice(at, end);
      const ourPart = ours.slice(at, end);
      at = end;
      if (theirPart.every((reply, nth) => reply.equals(ourPart[nth] as Buffer))) continue;
      if (step.isSame(theirPart.map(parseTypedReply), ourPart.map(parseTypedReply))) continue;
      return { difference: { at: index, text: describeStep(step, theirPart, ourPart) }, replies: theirs };
    }
    return { difference: null, replies: theirs };
  }

  async #describe(
    seed: number,
    settings: Readonly<Record<string, string>>,
    failing: Step[],
  ): Promise<string> {
    const fails = async (steps: readonly Step[]): Promise<string | null> => {
      await this.#begin(settings);
      return (await this.#play(steps)).difference?.text ?? null;
    };
    const { cluster, protocol } = this.#options;
    const how = `TEST_SEED=${seed} PARITY_ROUNDS=1 PARITY_MODE=${cluster ? 'cluster' : 'standalone'}${protocol}`;
    const repeat = `${how} npx vitest run test/parity/random`;
    const last = failing.slice(-1);
    const shortest =
      (await fails(last)) !== null
        ? last
        : (await fails(failing)) === null
          ? failing
          : await shrink(failing, fails);
    const text = (await fails(shortest)) ?? 'did not fail again from empty databases';
    const lines = shortest.flatMap((step) => step.calls).map((call) => `  ${formatCall(call)}`);
    const shown = lines.length > MAX_SHOWN ? ['  ...', ...lines.slice(-MAX_SHOWN)] : lines;
    return [
      `redis-server ${this.#pair.release} answers differently (seed ${seed}, ${JSON.stringify(settings)})`,
      ...shown,
      text,
      `repeat: ${repeat}`,
    ].join('\n');
  }
}

const MAX_SHOWN = 40;
/** Limits the attempts at shrinking, so that a failure is reported in time. */
const MAX_TRIES = 400;

/** Leaves out what is not needed to fail, from halves to single steps (delta debugging). The last step is what differs. */
async function shrink(
  failing: readonly Step[],
  fails: (steps: readonly Step[]) => Promise<string | null>,
): Promise<readonly Step[]> {
  let current = failing;
  let tries = 0;
  for (let size = Math.ceil(current.length / 2); ; size = Math.ceil(size / 2)) {
    for (let end = current.length - 1; end > 0; end -= size) {
      const start = Math.max(0, end - size);
      const shorter = [...current.slice(0, start), ...current.slice(end)];
      if (++tries > MAX_TRIES) return current;
      if ((await fails(shorter)) !== null) current = shorter;
    }
    if (size === 1) return current;
  }
}

function keepPayloads(payloads: string[], steps: readonly Step[], replies: readonly Buffer[]): void {
  let at = 0;
  for (const step of steps) {
    const isDump = step.calls.length === 1 && step.calls[0]?.[0] === 'DUMP';
    const reply = isDump ? parseTypedReply(replies[at] as Buffer) : null;
    if (reply?.type === '$' && isStablePayload(reply)) payloads.push(reply.value);
    at += step.calls.length;
  }
  payloads.splice(0, payloads.length - MAX_PAYLOADS);
}

function describeStep(step: Step, theirs: readonly Buffer[], ours: readonly Buffer[]): string {
  const differing = step.calls.flatMap((call, index) => {
    const [their, our] = [theirs[index] as Buffer, ours[index] as Buffer];
    return their.equals(our)
      ? []
      : [`${formatCall(call)}\n  theirs: ${shorten(their)}\n  ours:   ${shorten(our)}`];
  });
  return differing.join('\n');
}

function shorten(reply: Buffer): string {
  const text = JSON.stringify(reply.toString('latin1'));
  return text.length > 600 ? `${text.slice(0, 300)}...${text.slice(-200)}` : text;
}

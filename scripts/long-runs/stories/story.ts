/** Runs one seeded story on built-in nodes and on real servers, and compares the two clusters after each step. */

import type { RedisVersion } from '../../../src/index.js';
import type { ServerReaper } from '../../../src/kit/backends/process/server-reaper.js';
import { Random } from '../../../src/server/time/random.js';
import { builtInServers, type Directives } from './built-in-servers.js';
import { WATCHED_SLOTS } from './data.js';
import { knownCauseOf } from './known-causes.js';
import { realServers } from './real-servers.js';
import { NODE_COUNT, Side } from './side.js';
import { membersOf } from './situation.js';
import { type Action, CREATE, drawStep, type Step } from './steps.js';
import { differencesOf, isAboutFailureReports, repliesOf, topologyOf } from './view.js';

export interface StoryOptions {
  readonly version: RedisVersion;
  /** The path of a real server of that release. */
  readonly server: string;
  readonly guard: ServerReaper;
  readonly seed: number;
  readonly steps: number;
  readonly nodeTimeoutMs: number;
}

export interface Outcome {
  /** The titles of the steps, up to the one after which the clusters differed. */
  readonly steps: readonly string[];
  /** Empty if they agreed to the end. */
  readonly differences: readonly string[];
  /** Set if the differences come from a bug of the real server that test/long-runs.md lists. */
  readonly knownCause?: string | undefined;
  /** The logs of all nodes, by file name. */
  readonly logs: ReadonlyMap<string, string>;
}

const POLL_MS = 500;
/** In node timeouts: the virtual time after each step, and the real time after which a difference counts. */
const SETTLE_TIMEOUTS = 8;

export async function runStory(options: StoryOptions): Promise<Outcome> {
  const { version, seed, server, guard } = options;
  const random = new Random(seed);
  const config = configOf(options, random);
  const nodes = await builtInServers(version, seed, config);
  const builtIn = new Side(nodes, version);
  const real = new Side(await realServers(server, guard, nodes.nodesConfs, config), version);
  const story = new Story(options, builtIn, real);
  try {
    let differences = await story.run(CREATE);
    while (differences.length === 0 && story.titles.length <= options.steps) {
      const members = await membersOf(builtIn);
      const { stopped, spare } = story;
      differences = await story.run(drawStep({ version, random, members, stopped: [...stopped], spare }));
    }
    if (differences.length === 0) differences = await story.compareLater();
    const knownCause = differences.length === 0 ? undefined : knownCauseOf(builtIn, real);
    return { steps: story.titles, differences, knownCause, logs: logsOf({ 'built-in': builtIn, real }) };
  } finally {
    await Promise.all([builtIn.stop(), real.stop()]);
  }
}

function configOf({ nodeTimeoutMs }: StoryOptions, random: Random): Directives {
  const rarely = (): boolean => random.below(4) === 0;
  return {
    save: '',
    'repl-diskless-sync-delay': 0,
    'repl-ping-replica-period': 1,
    'cluster-node-timeout': nodeTimeoutMs,
    'cluster-announce-ip': '127.0.0.1',
    // Which of several orphaned masters gets a spare replica depends on the order of a hash table.
    'cluster-migration-barrier': NODE_COUNT,
    'cluster-allow-replica-migration': rarely() ? 'no' : 'yes',
    'cluster-require-full-coverage': rarely() ? 'no' : 'yes',
    'cluster-allow-reads-when-down': rarely() ? 'yes' : 'no',
    'cluster-allow-pubsubshard-when-down': rarely() ? 'no' : 'yes',
  };
}

function logsOf(sides: Record<string, Side>): Map<string, string> {
  const logs = new Map<string, string>();
  for (const [name, { servers }] of Object.entries(sides))
    for (let node = 0; node < NODE_COUNT; node++) logs.set(`n${node}-${name}.log`, servers.logOf(node));
  return logs;
}

/** The methods return the differences that they saw. */
class Story {
  readonly titles: string[] = [];
  readonly stopped = new Set<number>();
  spare = Array.from({ length: NODE_COUNT }, (_, node) => node);
  readonly #timeoutMs: number;
  readonly #builtIn: Side;
  readonly #real: Side;
  /** Real time until which a node cannot win another election, or masters do not vote about it again. */
  readonly #busyUntilMs = new Map<string, number>();
  #election: Extract<Action, { kind: 'election' }> | null = null;

  constructor({ nodeTimeoutMs }: StoryOptions, builtIn: Side, real: Side) {
    this.#timeoutMs = nodeTimeoutMs;
    this.#builtIn = builtIn;
    this.#real = real;
  }

  async run({ title, actions }: Step): Promise<string[]> {
    this.titles.push(title);
    for (const side of [this.#builtIn, this.#real]) side.markLogs();
    for (const action of actions) {
      const differences = await this.#perform(action);
      if (differences.length > 0) return differences;
    }
    return this.#compare();
  }

  /**
   * Compares again later, because the real cluster may only have passed through the state that the built-in one stays
   * in.
   */
  async compareLater(): Promise<string[]> {
    await this.#real.servers.wait(2 * this.#timeoutMs);
    return this.#compare();
  }

  async #perform(action: Action): Promise<string[]> {
    const sides = [this.#builtIn, this.#real];
    switch (action.kind) {
      case 'compare':
        return this.#compare();
      case 'command':
        return this.#send(action.node, action.command);
      case 'election': {
        const ends = [`of ${action.node}`, `about ${action.master}`].map(
          (key) => this.#busyUntilMs.get(key) ?? 0,
        );
        await this.#real.servers.wait(Math.max(0, Math.max(...ends) - Date.now()));
        this.#election = action;
        return [];
      }
      case 'start':
        this.stopped.delete(action.node);
        this.spare = this.spare.filter((node) => node !== action.node);
        for (const side of sides) await side.start(action.node);
        return [];
      case 'kill':
        this.stopped.add(action.node);
        for (const side of sides) await side.kill(action.node);
        return [];
      case 'retire':
        if (!this.stopped.delete(action.node)) for (const side of sides) await side.kill(action.node);
        return [];
    }
  }

  async #send(node: number, command: string): Promise<string[]> {
    const viewOf = async (side: Side): Promise<Map<string, string>> =>
      new Map([[`n${node} ${command}`, side.withNames(JSON.stringify(await side.send(node, command)))]]);
    return differencesOf(await viewOf(this.#builtIn), await viewOf(this.#real));
  }

  /** The built-in cluster settles on virtual time. The real one is polled until it looks the same twice in a row. */
  async #compare(): Promise<string[]> {
    const settleMs = SETTLE_TIMEOUTS * this.#timeoutMs;
    await this.#builtIn.servers.wait(settleMs);
    let topology = await topologyOf(this.#builtIn);
    const replies = await repliesOf(this.#builtIn);
    let agreed = 0;
    // Counts polls instead of reading the clock, so that a stalled machine does not use up the time.
    for (let polls = settleMs / POLL_MS; ; polls--) {
      await this.#real.servers.wait(POLL_MS);
      let differences = differencesOf(topology, await topologyOf(this.#real));
      // Failure reports expire if gossip happens not to repeat them, so the built-in cluster is read again a little
      // later too.
      if (differences.length > 0 && differences.every(isAboutFailureReports)) {
        await this.#builtIn.servers.wait(POLL_MS);
        topology = await topologyOf(this.#builtIn);
      }
      if (differences.length > 0) agreed = 0;
      else if (++agreed < 2) continue;
      if (agreed > 0 || polls <= 0)
        differences = [...differences, ...differencesOf(replies, await repliesOf(this.#real))];
      if (differences.length === 0) break;
      if (polls <= 0) return differences;
    }
    this.#noteElection();
    const channels = WATCHED_SLOTS.map(({ channel }) => channel);
    for (const side of [this.#builtIn, this.#real])
      await Promise.all(side.running.map((node) => side.subscribe(node, channels)));
    return [];
  }

  #noteElection(): void {
    if (this.#election === null) return;
    this.#busyUntilMs.set(`of ${this.#election.node}`, Date.now() + 4 * this.#timeoutMs);
    this.#busyUntilMs.set(`about ${this.#election.master}`, Date.now() + 2 * this.#timeoutMs);
    this.#election = null;
  }
}

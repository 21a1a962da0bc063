/** One fault story, on built-in nodes and then on real servers. */
import type { RedisVersion } from '../../../../src/index.js';
import type { Firewall } from '../../comparison/namespace.js';
import { HandleStage } from './handle-stage.js';
import { PacketLossStage } from './packet-loss-stage.js';
import type { Plan } from './plan.js';
import { play, type Result } from './play.js';
import type { Stage } from './stage.js';

export type Reference = 'engine' | 'packet-loss';

export interface Job {
  readonly plan: Plan;
  readonly reference: Reference;
  readonly version: RedisVersion;
  /** The path of a real server of that release. */
  readonly server: string;
  /** The seed of the built-in nodes. */
  readonly seed: number;
}

interface Side {
  /** A string is the error that ended the story. */
  readonly result: Result | string;
  readonly log: string;
}

export interface JobResult {
  readonly builtIn: Side;
  readonly real: Side;
  /** The keys in lostWrites() of the built-in nodes. */
  readonly listedKeys: readonly string[];
}

/** @param firewall null: the real servers are an engine. */
export async function runJob(
  { plan, version, server, seed }: Job,
  firewall: Firewall | null,
): Promise<JobResult> {
  const nodes = await HandleStage.start(plan, { engine: 'built-in', version, seed, clock: 'manual' });
  const builtIn = await nodes.handle.inVirtualTime(() => sideOf(plan, nodes));
  const listedKeys = nodes.handle.lostWrites().flatMap(({ keys }) => keys);
  await nodes.stop();
  const stage =
    firewall === null
      ? await HandleStage.start(plan, { engine: server })
      : new PacketLossStage(plan, server, firewall);
  try {
    if (stage instanceof PacketLossStage) await stage.start();
    return { builtIn, listedKeys, real: await sideOf(plan, stage) };
  } finally {
    await stage.stop();
  }
}

async function sideOf(plan: Plan, stage: Stage): Promise<Side> {
  const result = await play(plan, stage).catch((error: Error) => error.message);
  return { result, log: stage.log() };
}

/**
 * Crashes the source or the target at a random turn of the event loop, during a long move of slots that no call or
 * timer observes.
 */
import { setImmediate } from 'node:timers/promises';
import { Cluster as IoRedis } from 'ioredis';
import { type Cluster, keysForSlot, startCluster, type TestNode } from '../../../src/index.js';
import { clusterStateOf } from '../../../src/kit/components/nodes/cluster-state-of.js';
import { Random } from '../../../src/server/time/random.js';

const FILLED_SLOTS = 360;
/**
 * The crash comes after this many slots with keys have moved. By then nothing has observed the move for more than 100
 * steps.
 */
const EARLIEST = 60;
const LATEST = 180;
/** The crash is delayed by up to this many turns, which is more than a group of slots takes. */
const MOST_TURNS = 15;

export interface Crash {
  /** Which node has crashed, and whether a client was connected. */
  readonly kind: string;
  /** Whether the cluster has become ok again, with all its keys. As in Redis, a slot that was open at the crash can prevent that. */
  readonly hasRecovered: boolean;
}

function openSlots({ nodes }: Cluster): string[] {
  return nodes.flatMap((node) => {
    const slots = node.isRunning ? clusterStateOf(node)?.slots : undefined;
    const open = [...(slots?.importingFrom.keys() ?? []), ...(slots?.migratingTo.keys() ?? [])];
    return open.map((slot) => `${slot} on ${node.name}`);
  });
}

async function recovers(cluster: Cluster, keys: readonly string[]): Promise<boolean> {
  try {
    await cluster.waitFor('ok');
    const values = await Promise.all(keys.map((key) => cluster.nodeForKey(key).command('GET', key)));
    return values.every((value) => value === 'value');
  } catch {
    return false;
  }
}

/**
 * Four consecutive seeds crash the source and the target, each without a client and beside an idle one.
 * @throws Error if a slot is opened after the crash, or if the cluster does not recover although no slot was open.
 */
export async function runCrashInMove(seed: number): Promise<Crash> {
  const random = new Random(seed);
  const pick = <T>(list: readonly T[]): T => list[random.below(list.length)] as T;
  const victim = seed % 2 === 1 ? 'source' : 'target';
  const hasClient = seed % 4 >= 2;
  const kind = `crash of the ${victim} ${hasClient ? 'beside an idle client' : 'without a client'}`;
  const version = pick(['6.2', '7.2', '8.8', 'valkey-9.1'] as const);
  const [spacing, keysPerSlot] = [pick([2, 5, 15]), pick([1, 3, 12])];
  const crashSlot = spacing * (EARLIEST + random.below(LATEST - EARLIEST));
  const turns = random.below(MOST_TURNS + 1);
  const failure = (words: string): Error => new Error(`seed ${seed} (${version}, ${kind}): ${words}`);

  await using cluster = await startCluster({ clock: 'manual', seed, version, nodeTimeout: '2s' });
  const keys = Array.from({ length: FILLED_SLOTS }, (_, index) =>
    keysForSlot(index * spacing, keysPerSlot),
  ).flat();
  await cluster.setData(Object.fromEntries(keys.map((key) => [key, 'value'])));
  await cluster.waitFor('in-sync');
  const [from, to] = cluster.masters as [TestNode, TestNode];
  const redis = hasClient ? new IoRedis(cluster.seeds).on('error', () => undefined) : null;
  using _client = { [Symbol.dispose]: () => redis?.disconnect() };
  await redis?.ping();

  let isMoving = true;
  const reshard = cluster.reshard({ from, to, slots: FILLED_SLOTS * spacing });
  const move = Promise.allSettled([reshard]).then(() => {
    isMoving = false;
  });
  // Polling does not count as a pending call, so the move still counts as unobserved.
  while (isMoving && (from.slots[0]?.[0] ?? 0) < crashSlot) await setImmediate();
  for (let turn = 0; turn < turns; turn++) await setImmediate();
  if (!isMoving) throw failure('the move ended before the crash');
  const openAtCrash = openSlots(cluster);
  await Promise.all([(victim === 'source' ? from : to).kill(), move]);

  const opened = openSlots(cluster).filter((slot) => !openAtCrash.includes(slot));
  if (opened.length > 0)
    throw failure(`${opened.length} slots were opened after the crash, first ${opened[0]}`);
  const hasRecovered = await recovers(cluster, keys);
  if (!hasRecovered && openAtCrash.length === 0)
    throw failure('no slot was open, but the cluster did not recover with all its keys');
  return { kind, hasRecovered };
}

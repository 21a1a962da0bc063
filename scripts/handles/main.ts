/** `node scripts/build/run.js scripts/handles/main.ts [server]`: tries every verb on every kind of nodes, and writes the table of docs/real-servers.md. */
import { readFileSync, writeFileSync } from 'node:fs';
import {
  type AttachPermission,
  attachCluster,
  type Cluster,
  connectCluster,
  shareCluster,
  startCluster,
} from '../../src/index.js';
import { cellOf, PAGE, type Row, withTable } from './table.js';
import { allTrials, type NamedTrial } from './trials.js';

const [engine = 'redis-server'] = process.argv.slice(2);
const EVERYTHING: readonly AttachPermission[] = [
  'flush',
  'expire',
  'failover',
  'move',
  'members',
  'config',
  'kill',
];

/** @returns what each verb says, by its name. @param owner is set back after each. @param handles are tried in turn, until one may. */
async function tryAll(
  title: string,
  owner: Cluster,
  handles: readonly Cluster[],
): Promise<ReadonlyMap<string, string>> {
  const cells = new Map<string, string>();
  for (const trial of allTrials()) {
    cells.set(trial.name, await tryOne(title, trial, handles));
    if (trial.name === 'stop()') break;
    await owner.reset();
    for (const handle of handles) await handle.waitFor('ok');
  }
  for (const handle of handles) await handle.stop?.();
  await owner.stop();
  return cells;
}

async function tryOne(
  title: string,
  { name, run }: NamedTrial,
  handles: readonly Cluster[],
): Promise<string> {
  const answers: string[] = [];
  for (const handle of handles) {
    if (!hasVerb(handle, name)) return 'no';
    const answer = await answerOf(handle, run);
    if (typeof answer !== 'string') throw new Error(`${title}: ${name}`, { cause: answer });
    process.stdout.write(`${title}: ${name}: ${answer}\n`);
    answers.push(answer);
    if (!answer.startsWith('allow')) break;
  }
  // Refused to a handle that may nothing, and done by the one that may everything.
  if (answers.length > 1 && answers[1] !== 'yes')
    throw new Error(`${title}: ${name}: ${answers.join(', then ')}`);
  return answers[0] ?? 'no';
}

/** @returns the error when it is none of a refusal. */
async function answerOf(handle: Cluster, run: NamedTrial['run']): Promise<unknown> {
  try {
    await run(handle);
    return cellOf(null);
  } catch (error) {
    return cellOf(error) ?? error;
  }
}

function hasVerb(cluster: Cluster, name: string): boolean {
  const [verb = ''] = name.replace('node.', '').split('(');
  return verb in (name.startsWith('node.') ? (cluster.nodes[0] as object) : cluster);
}

const own = await startCluster({ hazards: true, clock: 'manual' });
const shared = await startCluster({ hazards: true, clock: 'manual' });
const servers = await startCluster({ hazards: true, engine });
const others = await startCluster({ hazards: true, engine });
const { address } = await shareCluster(shared);
const attached = [
  await attachCluster(others.seeds),
  await attachCluster(others.seeds, { allow: EVERYTHING }),
];
const columns = await Promise.all([
  tryAll('in process', own, [own]),
  tryAll('shared', shared, [(await connectCluster(address)) as unknown as Cluster]),
  tryAll('engine', servers, [servers]),
  tryAll('attached', others, attached),
]);
const rows: Row[] = allTrials().map(({ name }) => ({
  name,
  cells: columns.map((cells) => cells.get(name) ?? 'no'),
}));
writeFileSync(PAGE, withTable(readFileSync(PAGE, 'utf8'), rows));

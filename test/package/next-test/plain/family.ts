/** With the default options, does a kept cluster client begin each test as a new client would? */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { folderWith } from '../../../matrix/folders.js';
import { registry } from '../../../support/needs.js';
import { SEED } from '../../../support/seed.js';
import type { Family, Verdict } from '../family.js';
import { headOf, importOf, runFile } from '../frames.js';
import { mapSeeds } from '../processes.js';
import { drawPlan, type Plan } from './plans.js';

const MODULES = Object.fromEntries(
  ['clients.cjs', 'tests.cjs'].map((name) => [name, readFileSync(join(import.meta.dirname, name), 'utf8')]),
);

function sourceOf({ frame, connectsInFirstTest, tests }: Plan): string {
  const parameter = frame.way === 'fixture' ? '{ cluster: nodes }' : '';
  return [
    importOf(frame, 'tests', './tests.cjs'),
    ...headOf(frame),
    "describe('with kept clients', () => {",
    ...(connectsInFirstTest ? [] : ['  beforeAll(() => tests.connect(nodes));']),
    '  afterAll(() => tests.close());',
    ...tests.map(
      ({ change }, index) => `  test('${index}: ${change}', (${parameter}) => tests.run(nodes, ${index}));`,
    ),
    '});',
  ].join('\n');
}

async function run(seeds: readonly number[], folder: string): Promise<Verdict[]> {
  const paths = { iovalkey: join(await folderWith(['iovalkey@0']), 'node_modules/iovalkey') };
  return await mapSeeds(seeds, async (seed) => {
    const plan = drawPlan(seed);
    const source = sourceOf(plan);
    const modules = { ...MODULES, 'plan.json': JSON.stringify({ ...plan, paths }) };
    const { trace, problems } = await runFile<string[]>(plan.frame, folder, source, modules);
    if (trace.length !== plan.tests.length)
      problems.push(`only ${trace.length} tests have made their checks`);
    return {
      seed,
      problems: [...trace.flat(), ...problems],
      description: `${JSON.stringify(plan)}\n${source}`,
    };
  });
}

export const plain: Family = { name: 'plain', needs: registry(), seedsOfCi: `${SEED}-${SEED + 7}`, run };

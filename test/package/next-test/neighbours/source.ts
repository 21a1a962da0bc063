/** Writes the hooks, fixtures and tests of a plan. checks.cjs has their bodies. */
import { fileHeaderOf, importOf } from '../frames.js';
import type { NeighbourPlan } from './plans.js';

export function sourceOf({ frame, peer, reader, tests }: NeighbourPlan): string {
  const isFixture = frame.way === 'fixture';
  const nodes = isFixture ? frame.topology : 'nodes';
  const ofNodes = isFixture ? [nodes] : [];
  const hooks: string[] = [];
  const fixtures = new Map<string, string>();
  const addFixture = (name: string, scope: string, body: string) =>
    fixtures.set(name, `${name}: [async ({ ${ofNodes} }, use) => { ${body} }, { scope: '${scope}' }]`);

  // A file that needs no other beforeAll gets none, so that its imports end at its first test.
  if (frame.way === 'entry' && (reader || !peer?.isLazy || peer.queriedIn === 'beforeAll'))
    hooks.push('beforeAll(() => app.noteFirstDate(nodes));');
  if (peer) {
    const { queriedIn, isLazy } = peer;
    if (!isLazy) hooks.push('beforeAll(() => app.database.open());');
    if (queriedIn.startsWith('before')) hooks.push(`${queriedIn}(() => app.database.query());`);
    else
      addFixture(
        'rows',
        queriedIn === 'file fixture' ? 'file' : 'test',
        'await app.database.query(); await use(1);',
      );
    hooks.push('afterAll(() => void app.database.close());');
  }
  if (reader && isFixture)
    addFixture('reader', 'file', `await app.startReader(${nodes}); await use(1); await app.stopReader();`);
  else if (reader)
    hooks.push('beforeAll(() => app.startReader(nodes));', 'afterAll(() => app.stopReader());');

  const context = frame.runner === 'vitest' ? `{ ${[...ofNodes, ...fixtures.keys()].join(', ')} }` : '';
  const body = [
    ...hooks,
    ...tests.map(
      (kind, index) => `appTest('test ${index + 1}', (${context}) => app.runTest(${nodes}, '${kind}'));`,
    ),
  ];
  return [
    importOf(frame, 'app', './checks.cjs'),
    ...fileHeaderOf(frame),
    `const appTest = test${fixtures.size > 0 ? `.extend({ ${[...fixtures.values()].join(', ')} })` : ''};`,
    "describe('the application', () => {",
    ...body.map((line) => `  ${line}`),
    '});',
  ].join('\n');
}

/** Writes a shape as source text, because vitest finds the fixtures of a function in its parameters. */
import { fileHeaderOf, importOf } from '../frames.js';
import { type Block, type FileShape, type Fixture, type Step, type Test, testsOf } from './plans.js';

export function sourceOf(shape: FileShape): { file: string; shared: string } {
  const { frame, writer, services, hasSecondDatabase, failingFixture, fixtures, properties, root } = shape;
  const isFixture = frame.way === 'fixture';
  const nodes = isFixture ? frame.topology : 'nodes';
  const testOf = (level: number): string => (level === 0 ? 'base' : `extended${level}`);
  const callOf = ({ id, writes }: Step, target: string = nodes): string =>
    `step(${target}, ${[id, ...writes].map((text) => JSON.stringify(text)).join(', ')})`;
  const contextOf = (uses: readonly string[], comment = ''): string =>
    frame.runner === 'vitest'
      ? `{ ${[...(isFixture ? [nodes] : []), ...uses.map((name) => comment + name)].join(', ')} }`
      : '';
  const sharedNames = isFixture ? 'step' : 'step, nodes';

  function fixtureLine(fixture: Fixture, level: number): string {
    const { id, form, isAuto, uses, teardown } = fixture;
    const options = `{ scope: 'file'${isAuto ? ', auto: true' : ''} }`;
    // The nodes of a hook or the setup entry stop before the file's fixtures.
    const end = isFixture ? callOf(teardown) : 'undefined';
    const args = {
      object: `{ ${id}: [async (${contextOf(uses)}, use) => { await ${callOf(fixture)}; await use(1); await ${end}; }, ${options}] }`,
      builder: `'${id}', ${options}, async (${contextOf(uses)}, { onCleanup }) => { await ${callOf(fixture)}; onCleanup(() => ${end}); return 1; }`,
    };
    return `const ${testOf(level + 1)} = ${testOf(level)}.extend(${args[form]});`;
  }

  function hookLine(hook: Step): string {
    if (!isFixture) return `${hook.kind}(() => ${callOf(hook)});`;
    // A suite hook can ask only for scoped fixtures.
    return hook.kind.endsWith('All')
      ? `base.${hook.kind}(({ app }) => ${callOf(hook, 'app.nodes')});`
      : `${hook.kind}((${contextOf([])}) => ${callOf(hook)});`;
  }

  function testLine(test: Test): string {
    const uses = failingFixture === 'needs a beforeEach' ? [...test.uses, 'database'] : test.uses;
    const context = contextOf(uses, test.style === 'with a comment' ? '/* for its data */ ' : '');
    return `${testOf(test.level)}${test.isSkipped ? '.skip' : ''}('${test.id}', (${context}) => ${callOf(test)});`;
  }

  function linesOf(item: Block | Test): string[] {
    if (!('children' in item))
      return [
        item.style === 'in a shared module'
          ? `shared.${item.id}(${testOf(item.level)}, ${sharedNames});`
          : testLine(item),
      ];
    const body = [...item.hooks.map(hookLine), ...item.children.flatMap(linesOf)];
    if (item === root) return body;
    return [
      `describe${item.isSkipped ? '.skip' : ''}('${item.id}', () => {`,
      ...body.map((line) => `  ${line}`),
      '});',
    ];
  }

  const hasServices = services.length > 0;
  // A kept client joins the virtual time of the tests only if a fixture has opened it.
  const app = `.extend({ app: [async ({ ${nodes} }, use) => use(await start(${nodes})), { scope: 'file', auto: ${hasServices} }] })`;
  const database = ".extend('database', { scope: 'file' }, () => new URL(process.env.SHOP_DATABASE))";
  const databaseLines = {
    'of a skipped test': "base.skip('with a database', ({ database }) => {});",
    'needs a beforeEach': `beforeEach((${contextOf([])}) => { process.env.SHOP_DATABASE = 'postgres:shop'; });`,
  };
  const body = linesOf(root);
  const hasApp = isFixture && (hasServices || body.some((line) => line.includes('app.nodes')));
  const settings = { writer, services, hasSecondDatabase, hasVirtualHooks: !isFixture };
  const file = [
    importOf(frame, 'stepsOf', './steps.cjs'),
    importOf(frame, 'shared', './shared.cjs'),
    ...fileHeaderOf(frame),
    `const { start, step, close } = stepsOf(${JSON.stringify(settings)});`,
    `const base = test${hasApp ? app : ''}${failingFixture === null ? '' : database};`,
    ...(failingFixture === null ? [] : [databaseLines[failingFixture]]),
    ...(hasServices && !isFixture ? ['beforeAll(async () => void (await start(nodes)));'] : []),
    ...fixtures.map(fixtureLine),
    ...properties.map((name) => `JSON.stringify({ ${name}: 'mail' });`),
    ...body,
    ...(writer === 'kept client' || hasServices ? ['afterAll(() => close());'] : []),
  ];
  const shared = testsOf(root)
    .filter(({ style }) => style === 'in a shared module')
    .map((test) => `  ${test.id}(${testOf(test.level)}, ${sharedNames}) { ${testLine(test)} },`);
  return { file: file.join('\n'), shared: ['module.exports = {', ...shared, '};'].join('\n') };
}

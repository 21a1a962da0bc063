/** What vitest runs once for a file or a suite: its `beforeAll` and `afterAll` hooks, and its scoped fixtures. */
import { readFileSync } from 'node:fs';
import { symbolOf } from '../runtime/internals/symbols.js';
import { withRealFiles } from '../runtime/real-files.js';
import { withSource } from './fixture-definitions.js';
import { beforeSuiteHook } from './suite-hooks.js';

type Hook = (...args: unknown[]) => unknown;

export interface VitestSuite {
  /** A test has none. */
  readonly tasks?: readonly VitestSuite[];
  readonly result?: { readonly hooks?: { readonly beforeAll?: string } };
}

export interface VitestHooks {
  readonly beforeAll: Hook[];
  readonly afterAll: Hook[];
  /** From 4.1 on. */
  readonly aroundAll?: Hook[];
  readonly aroundEach: object[];
}

export interface TaskInFile {
  readonly context: object;
  readonly file: VitestSuite & { readonly filepath: string };
  readonly suite?: VitestSuite;
}

/** The parts of the module `vitest` that are used here, from 4.1 on. */
export interface VitestIndex {
  readonly test: object;
  readonly TestRunner: { getCurrentSuite(): { on(name: string, hook: Hook): void } };
  beforeEach(hook: () => void, timeoutMs: number): void;
}

type Registrations = ReadonlyMap<
  string,
  { readonly scope: string; readonly auto: boolean; readonly deps?: Iterable<string> }
>;

const watchedFiles = new WeakSet<object>();

/** Makes the hooks of a file's suites wait for `beforeSuiteHook`. */
export function watchVitestSuites(file: VitestSuite, hooksOf: (suite: VitestSuite) => VitestHooks): void {
  if (watchedFiles.has(file)) return;
  watchedFiles.add(file);
  const visit = (suite: VitestSuite): void => {
    if (suite.tasks === undefined) return;
    const { beforeAll, afterAll, aroundAll = [] } = hooksOf(suite);
    // The cleanups of those hooks and of the file's fixtures follow the afterAll hooks.
    if (suite === file || [...beforeAll, ...aroundAll].some(isUsers)) afterAll.push(() => undefined);
    for (const hooks of [beforeAll, afterAll, aroundAll])
      for (const [index, hook] of hooks.entries())
        if (hooks === afterAll || isUsers(hook))
          hooks[index] = Object.assign(
            (...args: unknown[]) => beforeSuiteHook.before(() => hook(...args)),
            hook,
          );
    for (const child of suite.tasks) visit(child);
  };
  visit(file);
}

/** beforeAll() and aroundAll() keep a timeout on the function. The hooks that this package adds directly have none. */
function isUsers(hook: Hook): boolean {
  return Object.getOwnPropertySymbols(hook).length > 0;
}

/**
 * vitest sets a file- or worker-scoped fixture up when it is first needed, which can be after the beforeEach hooks or in a later
 * test. This sets up now those of a test that its file uses, by running an empty hook that asks for them.
 */
export async function setUpScopedFixtures(
  vitest: VitestIndex,
  task: TaskInFile,
  timeoutMs: number,
): Promise<void> {
  const chain = symbolOf(vitest.test, 'kChainableContext');
  const fixtures = chain && Reflect.get(vitest.test, chain)?.getFixtures?.();
  if (typeof fixtures?.get !== 'function') return;
  const prototype = Object.getPrototypeOf(fixtures) as { get(suite: unknown): Registrations };
  const collector = vitest.TestRunner.getCurrentSuite();
  const [{ get }, { on }] = [prototype, collector];
  const empty = (): void => undefined;
  let ran: unknown;
  // The hook would also set up the test's automatic fixtures. It reads the list before its first await.
  prototype.get = function (suite) {
    prototype.get = get;
    const scoped = usedIn(task.file.filepath, get.call(this, suite)).filter(
      ([, { scope }]) => scope !== 'test',
    );
    withSource(`({ ${scoped.map(([name]) => name)} }) => {}`, empty);
    return new Map(scoped);
  };
  collector.on = (_name, hook) => {
    collector.on = on;
    ran = hook(task.context, task.suite ?? task.file);
  };
  try {
    vitest.beforeEach(empty, timeoutMs);
  } finally {
    prototype.get = get;
    collector.on = on;
  }
  await ran;
}

/** vitest finds the fixtures of a test in its source text too, but does not tell them. */
function usedIn(path: string, fixtures: Registrations) {
  const text = fixtures.size === 0 ? '' : withRealFiles(() => readFileSync(path, 'utf8'));
  // A name in a destructuring pattern. In a definition, it is followed by an array.
  const named = new Set(
    [...text.matchAll(/[{,]\s*([\w$]+)\s*(?=[,}=]|:\s*[^\s[])/g)].map(([, name]) => name),
  );
  const used = new Set([...fixtures].flatMap(([name, { auto }]) => (auto || named.has(name) ? name : [])));
  for (const name of used) for (const dependency of fixtures.get(name)?.deps ?? []) used.add(dependency);
  return [...fixtures].filter(([name]) => used.has(name));
}

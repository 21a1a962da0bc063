/** Checks that each test and suite hook has run, and whether and when each scoped fixture has started. */
import { type Block, type FileShape, type Fixture, type Step, type Test, testsOf } from './plans.js';

/** The names of those fixtures that are automatic or used, directly or through another one. */
function neededOf(fixtures: readonly Fixture[], tests: readonly Test[]): string[] {
  const names = new Set(tests.flatMap(({ uses }) => uses));
  for (const { id, isAuto, uses } of fixtures.toReversed())
    if (isAuto || names.has(id)) for (const name of [id, ...uses]) names.add(name);
  return fixtures.map(({ id }) => id).filter((id) => names.has(id));
}

/** The `beforeAll` and `afterAll` hooks of the blocks in which a test runs. */
function suiteHooksOf(item: Block | Test): Step[] {
  if (!('children' in item) || testsOf(item).every(({ isSkipped }) => isSkipped)) return [];
  return [...item.hooks.filter(({ kind }) => kind.endsWith('All')), ...item.children.flatMap(suiteHooksOf)];
}

export function checkOrder({ root, fixtures }: FileShape, steps: readonly Step[]): string[] {
  const countOf = ({ id }: Step): number => steps.filter((step) => step.id === id).length;
  const tests = testsOf(root);
  const problems = tests
    .filter((test) => countOf(test) !== (test.isSkipped ? 0 : 1))
    .map((test) => `wrong number of runs: ${test.id} has ${countOf(test)}`);
  const report = (problem: string, names: readonly string[]): void => {
    if (names.length > 0) problems.push(`${problem}: ${names.join(', ')}`);
  };
  for (const hook of suiteHooksOf(root)) if (countOf(hook) !== 1) report('wrong number of runs', [hook.id]);
  const used = neededOf(fixtures, tests);
  const plainTests = tests.filter(({ style, isSkipped }) => style === 'plain' && !isSkipped);
  const ran: Test[] = [];
  /** The fixtures that have started before the first test, and those since the latest test. */
  let early: string[] = [];
  let started: string[] = [];

  for (const [index, { kind, id }] of steps.entries()) {
    if (kind === 'fixture') {
      started.push(id);
      if (!used.includes(id)) report('an unused fixture starts', [id]);
      if (steps[index - 1]?.kind === 'beforeEach') report('a fixture starts after a beforeEach', [id]);
    }
    const test = tests.find((one) => one.id === id);
    if (test === undefined) continue;
    const isFirst = ran.length === 0;
    if (isFirst) early = started;
    const known = fixtures.slice(0, test.level);
    // Before the first test, the fixtures that the file plainly uses must start. Its other used fixtures may start.
    const needed = neededOf(known, isFirst ? [test, ...plainTests] : [test]);
    // vitest starts a fixture once for each `test` function that has it.
    const siblings = ran.filter(({ level }) => level === test.level);
    const due = without(needed, siblings.length > 0 ? neededOf(known, siblings) : []);
    report('a fixture starts too late', without(due, [...early, ...started]));
    report(
      'a fixture starts too early or again',
      without(started, isFirst ? known.map((one) => one.id) : due),
    );
    ran.push(test);
    started = [];
  }
  return problems;
}

const without = (names: readonly string[], others: readonly string[]): string[] =>
  names.filter((name) => !others.includes(name));

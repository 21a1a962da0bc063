/** Draws the shape of a test file from a seed: its blocks, hooks, fixtures and tests, and what each of them writes. */
import { type RandomChoices, randomChoicesOf } from '../draws.js';
import { type FileSetup, runnerAndEntryOf } from '../frames.js';
import { drawCleanup, drawUserWrites, drawWrite } from './writes.js';

/** The body of a hook, a fixture or a test. */
export interface Step {
  readonly kind: 'beforeAll' | 'afterAll' | 'beforeEach' | 'afterEach' | 'fixture' | 'teardown' | 'test';
  readonly id: string;
  readonly writes: readonly string[];
}

/** A scoped fixture of vitest, whose name is its `id`. Each extends the `test` of the fixture before it. */
export interface Fixture extends Step {
  readonly form: 'object' | 'builder';
  readonly isAuto: boolean;
  readonly uses: readonly string[];
  readonly teardown: Step;
}

export interface Test extends Step {
  /** How many of the file's fixtures its `test` function has. */
  readonly level: number;
  readonly uses: readonly string[];
  readonly style: 'plain' | 'with a comment' | 'in a shared module';
  readonly isSkipped: boolean;
}

export interface Block {
  readonly id: string;
  readonly isSkipped: boolean;
  readonly hooks: readonly Step[];
  readonly children: readonly (Block | Test)[];
}

export interface FileShape {
  readonly frame: FileSetup;
  readonly writer: 'handle' | 'new client' | 'kept client';
  /** The clients of services.cjs that stay active throughout the file. */
  readonly services: readonly ('worker' | 'subscriber')[];
  readonly hasSecondDatabase: boolean;
  /** A further scoped fixture, which throws if it starts before the first test's hooks. */
  readonly failingFixture: 'of a skipped test' | 'needs a beforeEach' | null;
  readonly fixtures: readonly Fixture[];
  /** Names of fixtures that the file also has as properties of a plain object. */
  readonly properties: readonly string[];
  readonly root: Block;
}

export const testsOf = (item: Block | Test): Test[] =>
  'children' in item ? item.children.flatMap(testsOf) : [item];

const MAX_DEPTH = 3;
const START_TIME = Date.UTC(2040, 0);

class ShapeDrawer {
  readonly #draws: RandomChoices;
  /** A second random sequence, for features that must not change the blocks, hooks and tests of a seed. */
  readonly #extras: RandomChoices;
  readonly #services: FileShape['services'][number][] = [];
  readonly #hasSecondDatabase: boolean;
  readonly #hasUsers: boolean;
  readonly #frame: FileSetup;
  readonly #writer: FileShape['writer'];
  readonly #fixtures: Fixture[] = [];
  /** The names of the fixtures that tests may ask for. */
  readonly #wanted = new Set<string>();
  #count = 0;

  constructor(seed: number) {
    this.#draws = randomChoicesOf(seed);
    const { oneOf, chance } = this.#draws;
    this.#frame = {
      seed,
      ...runnerAndEntryOf(seed),
      topology: oneOf(['server', 'cluster']),
      replicas: oneOf([0, 0, 1]),
      isShuffled: chance(0.5),
      options: {
        betweenTests: 'rollback',
        strict: chance(0.75),
        virtualTime: chance(0.5),
        ...(chance(0.2) && { startTime: START_TIME }),
      },
    };
    this.#writer = oneOf(['handle', 'new client', 'kept client']);
    this.#extras = randomChoicesOf(seed + 1_000_000);
    const { way, topology, options } = this.#frame;
    this.#hasSecondDatabase = topology === 'server' && this.#extras.chance(0.6);
    this.#hasUsers = this.#extras.chance(0.5);
    if (this.#extras.chance(0.35)) this.#services.push('subscriber');
    if (options.virtualTime && this.#extras.chance(0.7)) {
      this.#services.push('worker');
      // Without a rewind, the worker's job would be due in every test after the first that advances.
      const rewinding = { startTime: START_TIME, ...(way === 'entry' && { rewind: true }) };
      this.#frame = { ...this.#frame, options: { ...options, ...rewinding } };
    }
  }

  draw(): FileShape {
    const { chance, several } = this.#draws;
    const { runner, way } = this.#frame;
    if (runner === 'vitest') several(way === 'fixture' ? 1 : 0, 3, () => this.#addFixture());
    const properties = this.#fixtures
      .map(({ id }) => id)
      .filter((id) => !this.#wanted.has(id) && chance(0.8));
    const hasSuiteHooks = way !== 'fixture' || chance(0.5);
    let root: Block;
    do root = this.#block(0, false, hasSuiteHooks);
    while (testsOf(root).filter(({ isSkipped }) => !isSkipped).length < 3);
    return {
      frame: this.#frame,
      writer: this.#writer,
      services: this.#services,
      hasSecondDatabase: this.#hasSecondDatabase,
      failingFixture:
        runner === 'vitest'
          ? this.#extras.oneOf(['of a skipped test', 'needs a beforeEach', null, null])
          : null,
      fixtures: this.#fixtures,
      properties,
      root,
    };
  }

  #step(kind: Step['kind'], lastWrites: readonly string[] = []): Step {
    const id = `${kind}${++this.#count}`;
    const writes = this.#draws.several(lastWrites.length > 0 ? 0 : 1, 2, () =>
      drawWrite(this.#draws, id, this.#writer !== 'handle'),
    );
    return { kind, id, writes: [...writes, ...lastWrites] };
  }

  #withExtras(step: Step): Step {
    const extras = this.#extras;
    const writes = [...(this.#hasUsers ? drawUserWrites(extras, step.kind) : []), ...step.writes];
    if (this.#hasSecondDatabase && extras.chance(0.6))
      writes.push('SELECT 1', drawWrite(extras, step.id, this.#writer !== 'handle'), 'SELECT 0');
    if (step.kind === 'test' && this.#services.includes('worker') && extras.chance(0.5))
      writes.push('advance 1800');
    return { ...step, writes };
  }

  #someFixtures(level: number): string[] {
    return this.#fixtures
      .slice(0, level)
      .map(({ id }) => id)
      .filter((id) => this.#wanted.has(id) && this.#draws.chance(0.4));
  }

  #addFixture(): void {
    const { oneOf, chance } = this.#draws;
    const step = this.#withExtras(this.#step('fixture'));
    this.#fixtures.push({
      ...step,
      form: oneOf(['object', 'builder']),
      isAuto: chance(0.1),
      uses: this.#someFixtures(this.#fixtures.length),
      // A teardown only reads, because vitest runs the teardowns of different `test` functions at the same time.
      teardown: { kind: 'teardown', id: `teardown${++this.#count}`, writes: [] },
    });
    if (chance(0.75)) this.#wanted.add(step.id);
  }

  /** @param cleanup the writes of the block's `afterAll`, which then finds its work done if the test sends them too. */
  #test(isInSkippedBlock: boolean, cleanup: readonly string[]): Test {
    const { oneOf, chance } = this.#draws;
    const levels = [...this.#fixtures.keys(), this.#fixtures.length];
    const level = chance(0.4) ? this.#fixtures.length : oneOf(levels);
    return {
      ...this.#withExtras(
        this.#step('test', [...(chance(0.3) ? cleanup : []), ...(chance(0.15) ? ['advance 1800'] : [])]),
      ),
      level,
      uses: this.#someFixtures(level),
      style: oneOf(['plain', 'plain', 'with a comment', 'in a shared module']),
      isSkipped: isInSkippedBlock || chance(0.15),
    };
  }

  #block(depth: number, isSkipped: boolean, hasSuiteHooks: boolean): Block {
    const { chance, several } = this.#draws;
    const id = `block${++this.#count}`;
    const most = hasSuiteHooks ? 2 : 0;
    // node:test runs the `before` hooks of the top level at the same time.
    const isConcurrent = depth === 0 && this.#frame.runner === 'node:test';
    const before = several(0, isConcurrent ? 1 : most, () => this.#step('beforeAll'));
    const cleanup = before
      .flatMap(({ writes }) => writes)
      .filter(() => chance(0.6))
      .map((write) => drawCleanup(this.#draws, write));
    const hooks = [
      ...before,
      ...several(0, most, () => this.#step('afterAll', chance(0.6) ? cleanup : [])),
      ...(['beforeEach', 'afterEach'] as const).filter(() => chance(0.35)).map((kind) => this.#step(kind)),
    ].map((hook) => this.#withExtras(hook));
    const children = several(depth === 0 ? 2 : 1, 3, () =>
      chance(0.7 * (1 - depth / MAX_DEPTH))
        ? this.#block(depth + 1, isSkipped || chance(0.08), hasSuiteHooks)
        : this.#test(isSkipped, cleanup),
    );
    return { id, isSkipped, hooks, children };
  }
}

export const drawShape = (seed: number): FileShape => new ShapeDrawer(seed).draw();

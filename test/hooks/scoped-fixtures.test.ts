/** Which scoped fixtures a rollback starts, and when. */
import { aroundEach, describe, expect, expectTypeOf, type TestAPI } from 'vitest';
import { type Server, type ServerFixtures, serverTest } from '../../src/hooks/vitest.js';

const count =
  (name: string) =>
  async ({ server }: Partial<ServerFixtures>) =>
    Number(await server?.primary.command('INCR', name));
const counts = async ({ primary }: Server, ...names: string[]) =>
  ((await primary.command('MGET', ...names)) as unknown[]).map(Number);
const file = { scope: 'file' } as const;

for (const options of [{}, { virtualTime: true }, { strict: 'latest', virtualTime: true }] as const) {
  const test = serverTest({ betweenTests: 'rollback', ...options })
    .extend('commented', file, count('commented'))
    .extend('ofHook', file, count('ofHook'))
    .extend('ofAround', file, count('ofAround'))
    .extend('ofSuite', file, count('ofSuite'))
    .extend('inherited', file, count('inherited'))
    .extend('ofOtherSuite', file, count('ofOtherSuite'))
    .extend('worker', file, count('worker'));
  const built = test.extend('built', file, ({ server }) => count('built')({ server }));
  const hooked = test.extend('late', file, count('late'));
  const listed = test.extend<{ listed: number }>({
    listed: [async ({ server }, use) => use(await count('listed')({ server })), file],
  });

  describe(`a rollback with ${JSON.stringify(options)}`, () => {
    let runs = 0;
    test.beforeEach(({ server }) => count('each')({ server }));

    test('starts only the scoped fixtures that the test file uses', async ({ server }) => {
      await server.primary.command('SET', 'job', JSON.stringify({ worker: 'mail' }));
      expect(await counts(server, 'commented', 'ofHook', 'ofAround', 'inherited')).toEqual([1, 1, 1, 1]);
      expect(await counts(server, 'worker', 'ofSuite', 'each')).toEqual([0, 1, 1]);
    });

    test('runs a test only once, even with a comment among its fixture parameters', ({
      // This comment must not hide the parameter below from the search for fixtures.
      commented,
    }) => {
      expect([commented, ++runs]).toEqual([1, 1]);
    });

    built.for([1, 2])(
      'keeps the data of a fixture that a later extend(name, options, function) adds, in test %i',
      async (_, { server, built, inherited }) => {
        expectTypeOf(built).toEqualTypeOf<number>();
        expect([built, inherited, ...(await counts(server, 'built', 'each'))]).toEqual([1, 1, 1, 1]);
      },
    );

    listed.for([1, 2])(
      'keeps the data of a fixture that a later extend({ name: ... }) adds, in test %i',
      async (_, { server, listed }) => {
        expect([listed, ...(await counts(server, 'listed', 'each'))]).toEqual([1, 1, 1]);
      },
    );

    describe('with hooks that ask for fixtures', () => {
      test.beforeAll(({ ofSuite }) => void expect(ofSuite).toBe(1));
      hooked.beforeAll(({ late, ofOtherSuite }) => void expect([late, ofOtherSuite]).toEqual([1, 1]));
      test.beforeEach(({ ofHook }) => void expect(ofHook).toBe(1));
      aroundEach<{ ofAround: number }>((run, { ofAround: _ }) => run());
      test.for([1, 2])('keeps the data of those fixtures, in test %i', async (_, { server }) => {
        expect(await counts(server, 'late', 'ofHook', 'ofAround', 'each')).toEqual([1, 1, 1, 1]);
      });
    });
  });
}

const seeded = serverTest({ betweenTests: 'rollback' }).extend('seed', file, count('seed'));

describe("a scoped fixture that only the first test's own beforeEach asks for", () => {
  seeded.beforeEach(({ server }) => count('each')({ server }));
  seeded.beforeEach(({ seed }) => void expect(seed).toBe(1));
  seeded.for([1, 2])('is saved without the data of an earlier hook, in test %i', async (_, { server }) => {
    expect(await counts(server, 'seed', 'each')).toEqual([1, 1]);
  });
});

const typed = serverTest()
  .extend('label', 'shop')
  .extend('port', file, ({ server }) => server.port);
const inObjectForm = serverTest().extend<{ port: number }>({
  port: [({ server }, use) => use(server.port), file],
});

describe('the types of scoped fixtures', () => {
  inObjectForm.beforeAll(({ port }) => void expectTypeOf(port).toEqualTypeOf<number>());
  typed('follow from their definitions', ({ label, port, server }) => {
    expectTypeOf({ label, port }).toEqualTypeOf<{ label: string; port: number }>();
    type FixturesOf<Test> = Test extends TestAPI<infer Fixtures> ? Fixtures : never;
    expectTypeOf<FixturesOf<ReturnType<typeof serverTest>>>().toEqualTypeOf<ServerFixtures>();
    expectTypeOf(inObjectForm).toExtend<ReturnType<typeof serverTest>>();
    expect(port).toBe(server.port);
  });
});

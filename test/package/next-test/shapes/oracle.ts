/** Says which data each step of a file must find, by sending the writes that are still in effect to a real server. */
import type { RealRedis } from '../../../support/real-redis.js';
// biome-ignore lint/correctness/useImportExtensions: the generated files share this CommonJS module.
import { readData, sendWrites } from './data.cjs';
import type { FileShape, Step } from './plans.js';
import { DELETE_ALL_USERS } from './writes.js';

/** A step that has run, with the keys that it found and the error codes of its writes. */
export interface ObservedStep extends Step {
  readonly found: readonly string[];
  readonly errors: readonly string[];
}

function targetOf({ command }: RealRedis) {
  return {
    command,
    keys: (pattern: string) => command('KEYS', pattern),
    async transaction(commands: string[][]): Promise<void> {
      for (const words of [['MULTI'], ...commands, ['EXEC']]) await command(...words);
    },
    async advance(seconds: number): Promise<void> {
      for (const database of [1, 0]) {
        await command('SELECT', database);
        for (const key of (await command('KEYS', '*')) as string[]) {
          const ttl = Number(await command('TTL', key));
          if (ttl >= 0) await command('EXPIRE', key, ttl - seconds);
        }
      }
    },
  };
}

/** Reports only the first difference, because later ones follow from it. */
export async function checkData(
  { hasSecondDatabase }: FileShape,
  visits: readonly ObservedStep[],
  real: RealRedis,
): Promise<string[]> {
  const target = targetOf(real);
  /** The writes of suite hooks and scoped fixtures. */
  const kept: string[] = [];
  let isInSetUpOfTest = false;
  await real.command('FLUSHALL');
  for (const { kind, id, writes, found, errors } of visits) {
    const beginsTest = (kind === 'beforeEach' || kind === 'test') && !isInSetUpOfTest;
    isInSetUpOfTest = kind === 'beforeEach';
    const isSuiteHook = kind === 'beforeAll' || kind === 'afterAll';
    if (beginsTest || kind === 'fixture' || kind === 'beforeAll') {
      await real.command('FLUSHALL');
      await sendWrites(kept, target);
    }
    const expected = await readData([real], hasSecondDatabase);
    if (String(found) !== String(expected))
      return [
        `wrong data in ${kind}: ${id} finds [${without(found, expected)}] instead of [${without(expected, found)}]`,
      ];
    const expectedErrors = await sendWrites(writes, target);
    if (String(errors) !== String(expectedErrors))
      return [`wrong errors: ${id} gets [${errors}] instead of [${expectedErrors}]`];
    // A sweep that finds nothing deletes nothing from the saved data.
    const findsUsers = expected.some((line) => line.startsWith('user:'));
    if (kind === 'fixture' || isSuiteHook)
      kept.push(...writes.filter((write) => write !== DELETE_ALL_USERS || findsUsers));
  }
  return [];
}

const without = (lines: readonly string[], others: readonly string[]): string =>
  lines.filter((line) => !others.includes(line)).join(' | ');

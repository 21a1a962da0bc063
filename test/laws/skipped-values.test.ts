/** Whichever key readSnapshot() is told to select, it skips the values of the other keys correctly. */
import { expect, it } from 'vitest';
import { readSnapshot } from '../../src/index.js';
import { dumpAfter } from '../kit/components/dump-files.js';
import { WRITES } from './data.js';

it.each(['6.2', '7.0', '7.2', '7.4', '8.6', '8.8', 'valkey-9.0'])(
  'readSnapshot() with the option match reads one key and skips values of every other type in an RDB file of %s',
  async (version) => {
    const lacks = {
      '8.8': [],
      '8.6': ['nacked', 'array'],
      '7.4': ['nacked', 'array', 'vectorset'],
      'valkey-9.0': ['nacked', 'array', 'vectorset'],
    }[version] ?? ['nacked', 'array', 'vectorset', 'fieldTtl', 'largeFieldTtl'];
    const names = Object.keys(WRITES).filter((name) => !lacks.includes(name));
    const commands = names.flatMap((name) => WRITES[name].map((line) => line.replace(/\bK\b/, name)));
    if (version.startsWith('8')) commands.push('XADD stream IDMP producer first * f v');
    if (version === '8.8') commands.push('ARSET array 7 12 1.5 a-longer-string', 'ARINSERT array x');
    const all = await dumpAfter(commands, { version });
    const whole = await readSnapshot(all);
    expect(whole.keys).toHaveLength(names.length);
    for (const key of whole.keys)
      expect((await readSnapshot(all, { match: atob(key[0]) })).keys).toEqual([key]);
  },
);

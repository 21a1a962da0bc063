import { describe, expect, it } from 'vitest';
import { Random } from '../../../../src/server/time/random.js';
import { SEED } from '../../../support/seed.js';
import { start } from './support.js';

describe('a query by label', () => {
  it('finds the series that have the label now, whatever happened to their keys', async () => {
    const random = new Random(SEED);
    const { run } = await start();
    /** The value of the label `room` by key, in the databases 0 and 1. */
    const model = [new Map<string, string>(), new Map<string, string>()] as const;
    let [here, there] = model;
    for (let step = 0; step < 400; step++) {
      const [key, other, room] = [`k${random.below(8)}`, `j${random.below(2)}`, `r${random.below(3)}`];
      const old = here.get(key);
      const action = random.below(20);
      if (old === undefined) {
        await run(`DEL ${key}; TS.ADD ${key} 1 1 LABELS room ${room} kind sensor`);
        here.set(key, room);
      } else if (action < 6) {
        await run(`TS.ALTER ${key} LABELS room ${room} kind sensor`);
        here.set(key, room);
      } else if (action < 10) {
        await run(`SET ${key} text`);
        here.delete(key);
      } else if (action < 16) {
        await run(action < 13 ? `RENAME ${key} ${other}` : `COPY ${key} ${other} REPLACE`);
        here.set(other, old);
        if (action < 13) here.delete(key);
      } else if (action < 19) {
        await run('SWAPDB 0 1');
        [here, there] = [there, here];
      } else {
        await run('FLUSHDB');
        here.clear();
      }
      if (random.below(3) > 0) continue;
      const found = (await run(`TS.MGET FILTER kind=sensor room=(${room},r0)`)) as [string][];
      const expected = [...here].filter(([, value]) => value === room || value === 'r0');
      expect(found.map(([name]) => name)).toEqual(expected.map(([name]) => name).sort());
    }
  });

  it('finds the series of a restored snapshot', async () => {
    const { server, run } = await start();
    await run('TS.CREATE hall LABELS room r0');
    const snapshot = await server.snapshot();
    expect(await run('TS.ALTER hall LABELS room r1; TS.QUERYINDEX room=r0')).toEqual([]);
    await server.restore(snapshot);
    expect(await run('TS.QUERYINDEX room=r0')).toEqual(['hall']);
  });
});

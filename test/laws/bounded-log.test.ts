import fc from 'fast-check';
import { expect, it } from 'vitest';
import { BoundedLog, stringBytesIn } from '../../src/base/bounded-log.js';
import { startWithManualClock } from '../kit/components/testkit.js';
import { connectInMemory } from './wire.js';

it('a bounded log keeps the newest entries in order, within its limits on count and size', () => {
  const holds = fc.property(fc.array(fc.nat(3000), { size: 'medium' }), (lengths) => {
    const log = new BoundedLog({
      entries: 8,
      bytes: 2000,
      truncate: ({ id, text }) => ({ id, text: text.slice(0, 200) }),
    });
    for (const [id, length] of lengths.entries()) {
      log.add({ id, text: 'x'.repeat(length) });
      const { entries } = log;
      if (stringBytesIn(entries) > 2000 || entries.length === 0 || entries.length >= 16) return false;
      if (entries.some((entry, index) => entry.id !== id - entries.length + 1 + index)) return false;
    }
    return true;
  });
  expect(fc.check(holds).counterexample).toBeNull();
});

it("a fault's log truncates large arguments only when it reaches its size limit", async () => {
  const cluster = await startWithManualClock({ masters: 1, replicas: 0 });
  const fault = cluster.inject({ error: 'LOADING' });
  const send = connectInMemory(cluster, cluster.nodes[0]);
  const set = ['SET', 'a', 'x'.repeat(1e6)];
  await send(set);
  expect(fault.log[0].args[1]).toHaveLength(1e6);
  await send(...Array(9).fill(set));
  expect(fault.log).toHaveLength(10);
  expect(stringBytesIn(fault.log)).toBeLessThan(8e6);
});

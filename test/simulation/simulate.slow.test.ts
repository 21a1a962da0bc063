/** Long simulations with every kind of fault. */
import { describe, expect, it } from 'vitest';
import { simulate } from '../../src/index.js';
import { FAULT_KINDS } from '../../src/simulation/simulation-options.js';

describe('simulate()', () => {
  it.each([{ seeds: [60_000_108] }, { seeds: [50_001_281, 50_001_787], faults: FAULT_KINDS }])(
    'converges with seeds $seeds',
    { timeout: 60_000 },
    async (options) => {
      const runs = await simulate({ ...options, masters: [3, 7], replicas: [0, 2] });
      expect(runs.map(({ seed }) => seed)).toEqual(options.seeds);
    },
  );

  it('assigns the slots of a master that lost its nodes.conf and has no replica', async () => {
    await simulate({ seeds: 1, replicas: 0, faults: ['identity'] }, async (sim) => {
      const ids = sim.cluster.nodes.map(({ id }) => id);
      while (sim.cluster.nodes.every(({ id }) => ids.includes(id))) await sim.step();
      expect(sim.cluster.problem('ok')).not.toBeNull();
      await sim.converge();
      expect(sim.cluster.problem('ok')).toBeNull();
    });
  });

  it.each([
    ['valkey-9.1', 82_000_054],
    // A write follows ASK to a target that has become a replica.
    ['valkey-9.1', 82_000_143],
    ['valkey-9.1', 82_000_047],
    ['valkey-9.1', 84_000_312],
    ['7.2', 85_001_181],
    ['7.2', 86_002_777],
    ['7.2', 87_004_501],
    ['valkey-8.1', 82_000_178],
  ] as const)('holds on %s with seed %i', { timeout: 60_000 }, async (version, seed) => {
    const options = { masters: [3, 7], replicas: [0, 2], faults: FAULT_KINDS } as const;
    expect(await simulate({ ...options, seeds: [seed], cluster: { version } })).toHaveLength(1);
  });
});

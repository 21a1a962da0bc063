/** Long simulations of seeds that reach rare states. */
import { describe, expect, it } from 'vitest';
import { simulate } from '../../../src/index.js';
import { FAULT_KINDS } from '../../../src/simulation/simulation-options.js';

describe('simulate()', () => {
  it.each([{ seeds: [60_000_108] }, { seeds: [50_001_281, 50_001_787], faults: FAULT_KINDS }])(
    'comes to an end where Redis leaves slots without an owner: $seeds',
    { timeout: 60_000 },
    async (options) => {
      const runs = await simulate({ ...options, masters: [3, 7], replicas: [0, 2] });
      expect(runs.map(({ seed }) => seed)).toEqual(options.seeds);
    },
  );

  it.each([
    ['replicas that answer ASK', 'valkey-9.1', 82_000_054],
    ['ASKING at a target that has become a replica', 'valkey-9.1', 82_000_143],
    ['claims that cross at the end of an atomic move', 'valkey-9.1', 82_000_047],
    ['two replicas that both win', 'valkey-9.1', 84_000_312],
    ['an operator who comes while a node loads', '7.2', 85_001_181],
    ['a newcomer that loads for longer than a handshake lasts', '7.2', 86_002_777],
    ['a pipeline that a pause holds up behind a redirection', '7.2', 87_004_501],
    ['a winner without slots', 'valkey-8.1', 82_000_178],
  ] as const)('holds with %s (%s)', { timeout: 60_000 }, async (_, version, seed) => {
    const options = { masters: [3, 7], replicas: [0, 2], faults: FAULT_KINDS } as const;
    expect(await simulate({ ...options, seeds: [seed], cluster: { version } })).toHaveLength(1);
  });
});

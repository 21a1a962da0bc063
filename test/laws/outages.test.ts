/** The law of outages, on all three topologies. OUTAGE_SEEDS=200 makes it a long run. */
import { describe, it } from 'vitest';
import { seeds } from '../support/seed.js';
import { checkOutages, STARTS, type Topology } from './outage-law.js';

describe.each(Object.keys(STARTS) as Topology[])('the handle of a %s deployment', (topology) => {
  it.each(seeds(Number(process.env['OUTAGE_SEEDS'] ?? 6)))(
    'stays right during the outages of seed %i',
    { timeout: 60_000 },
    (seed) => checkOutages(topology, seed),
  );
});

import { Random } from '../../../server/time/random.js';

const FAULT_SEED = 0x5eed_fa17;

/**
 * Creates the random generator of faults. It is separate, so that a fault does not change the nodes' random
 * numbers.
 */
export function faultRandomOf(seed: number): Random {
  return new Random(seed ^ FAULT_SEED);
}

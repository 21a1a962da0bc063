import { realNowMs } from '../../runtime/natives.js';
import { Random } from '../../server/time/random.js';

/** For a deployment without the option `seed`. */
export function randomSeed(): number {
  const mixed = realNowMs() * 1000 + process.pid * 7919;
  return new Random(Math.floor(mixed % 0x1_0000_0000)).nextUint32();
}

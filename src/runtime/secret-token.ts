import { randomBytes } from 'node:crypto';
import { outsideVirtualTime } from './natives.js';

/** A random token in hexadecimal digits. No seed repeats it, even in virtual time. */
export function secretToken(bytes = 16): string {
  return outsideVirtualTime(() => randomBytes(bytes)).toString('hex');
}

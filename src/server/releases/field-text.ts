/** The characters that each release allows in an auxiliary field of nodes.conf (isValidAuxChar of cluster.c). */
import type { RedisVersion } from './releases.js';
import { inValkey, perRelease, since } from './since.js';

const NOT_IN_FIELDS = perRelease(
  /[!#$%&()*+:;<>?@[\]^{|}~\0]/,
  [since({ valkey: '9.1.0' }), /[\0-,;-@[-^{-\x7f]/],
  [inValkey, /[!#$%&()*+;<>?@[\]^{|}~\0]/],
  [since({ redis: '8.6.0' }), /[\0-,:-@[-^{-\x7f]/],
);

export function isValidAuxField(text: string, version: RedisVersion): boolean {
  return !NOT_IN_FIELDS(version).test(text);
}

/** Turns the file that `start --layout` or package.json names into the option `layout`. The start checks the result. */

import { parseJson } from '../../../base/json.js';
import { decodeText } from '../../../base/text.js';

/**
 * @param what names the file in an error.
 * @returns the array in a JSON file, or else the text.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function layoutOfFile(call: string, what: string, bytes: Buffer): unknown {
  const content = decodeText(bytes);
  // A prompt such as `[root@redis-0 ~]#` begins with a bracket too.
  return /^\s*\[\s*[{\]]/.test(content) ? parseJson(call, what, content) : content;
}

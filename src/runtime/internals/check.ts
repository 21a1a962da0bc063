/** Refuses a runtime whose timers or sockets are not those that this folder describes. */
import { RedisTestClusterError } from '../../base/error.js';
import { outsideVirtualTime } from '../natives.js';
import { hasExpectedSocketInternals } from './sockets.js';
import { hasExpectedTimerInternals } from './timers.js';

let isChecked = false;

/** @throws RedisTestClusterError UNSUPPORTED */
export function assertKnownRuntime(): void {
  isChecked ||= hasExpectedSocketInternals() && outsideVirtualTime(hasExpectedTimerInternals);
  if (isChecked) return;
  const { bun, deno, node } = process.versions;
  const runtime =
    bun === undefined ? (deno === undefined ? `Node.js ${node}` : `Deno ${deno}`) : `Bun ${bun}`;
  throw new RedisTestClusterError(
    'UNSUPPORTED',
    `inVirtualTime(): the timers or sockets of ${runtime} cannot be put on a virtual clock. Use Node.js 20, 22, 24 or 26, or use advance() with fake timers.`,
  );
}

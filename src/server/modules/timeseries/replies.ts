/** Samples and labels in RESP2 and RESP3. */
import type { CommandContext } from '../../commands/context.js';
import type { ByteString } from '../../resp/byte-string.js';
import { DoubleReply, MapReply, type Reply, SimpleString } from '../../resp/reply.js';
import type { RangeRow } from './range.js';

const MAX_SAFE = BigInt(Number.MAX_SAFE_INTEGER);

export const isResp3 = ({ session }: CommandContext): boolean => session.protocol === 3;

/** A timestamp for a reply. The end of a bucket can pass 2^63, and then wraps around. */
export function timeReply(time: bigint): Reply {
  return time <= MAX_SAFE ? Number(time) : BigInt.asIntN(64, time);
}

export function rowReply(context: CommandContext, { time, values }: RangeRow): Reply {
  const valueReply = (value: number) =>
    isResp3(context) ? new DoubleReply(value) : new SimpleString(printed(value));
  return [timeReply(time), ...values.map(valueReply)];
}

export function labelsReply(
  context: CommandContext,
  labels: readonly (readonly [ByteString, ByteString | null])[],
): Reply {
  return isResp3(context) ? new MapReply(labels.flat()) : labels.map((label) => [...label]);
}

/** Prints the shortest digits. Magnitudes between 0 and 1, or from about 1e16 up, get an exponent. */
function printed(value: number): string {
  if (Object.is(value, -0)) return '-0';
  const size = Math.abs(value);
  const isPlain = size >= 1 && (size < 2 ** 52 || (size < 1e16 && size % 10 !== 0));
  if (isPlain || size === 0 || !Number.isFinite(value)) return String(value);
  return value.toExponential().replace(/e\+?/, 'E');
}

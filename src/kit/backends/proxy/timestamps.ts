/** After advance(), the cluster's clock is ahead of a real server's. This translates Unix timestamps between the two. */
import type { ByteString } from '../../../server/resp/byte-string.js';
import { argvOf, bulksOf } from '../../../server/resp/long-bytes.js';
import { decodeItem, encodeItem, type ReplyFrame } from '../../../server/resp/reply-decoder.js';

/**
 * Matches a timestamp of up to 15 digits. Larger numbers are not exact, and are left for the server to accept
 * or reject.
 */
const TIMESTAMP = /^[1-9]\d{0,14}$/;
/** The index of the first option of each command that accepts EXAT and PXAT. */
const FIRST_OPTION = new Map([
  ['set', 3],
  ['getex', 2],
  ['hgetex', 2],
  ['hsetex', 2],
  ['increx', 2],
]);

type Timestamp = readonly [position: number, unitMs: number];

/**
 * Converts a Unix timestamp in a command to the server's clock. `name` is the command's name in lower case.
 */
export function withServerTimestamps(
  name: string,
  argv: readonly ByteString[],
  aheadMs: number,
): readonly ByteString[] {
  const [position, unitMs] = (aheadMs === 0 ? null : timestampOf(name, argv)) ?? [-1, 1];
  const given = argv[position];
  if (given === undefined || !TIMESTAMP.test(given)) return argv;
  return argvOf(
    bulksOf(argv).with(position, String(Math.max(1, Number(given) - Math.round(aheadMs / unitMs)))),
  );
}

function timestampOf(name: string, argv: readonly ByteString[]): Timestamp | null {
  const find = (option: RegExp, from: number): number =>
    argv.findIndex((word, index) => index >= from && option.test(word));
  if (/^h?p?expireat$/.test(name)) return [2, unitOf(name)];
  if (name === 'restore') return find(/^absttl$/i, 4) < 0 ? null : [2, 1];
  if (name === 'xclaim') return [find(/^time$/i, 6) + 1, 1];
  const first = name === 'msetex' ? 2 + 2 * Number(argv[1]) : FIRST_OPTION.get(name);
  if (first === undefined) return null;
  const position = find(/^(?:[ep]xat|fields)$/i, first);
  const option = argv[position]?.toLowerCase() ?? 'fields';
  return option === 'fields' ? null : [position + 1, unitOf(option)];
}

export function withClusterTimestamps(name: string, frame: ReplyFrame, aheadMs: number): ReplyFrame {
  if (aheadMs === 0 || !/^(?:h?p?expire)?time$/.test(name)) return frame;
  const reply = decodeItem(frame);
  const [seconds, microseconds] = reply.items ?? [];
  if (name === 'time' && seconds !== undefined && microseconds !== undefined) {
    const sum = Number(microseconds.text) + Math.round(1000 * aheadMs);
    seconds.text = String(Number(seconds.text) + Math.floor(sum / 1e6));
    microseconds.text = String(sum % 1e6);
  } else
    for (const item of reply.items ?? [reply])
      if (TIMESTAMP.test(item.text ?? ''))
        item.text = String(Number(item.text) + Math.round(aheadMs / unitOf(name)));
  return [encodeItem(reply)];
}

function unitOf(word: string): number {
  return /^h?p/.test(word) ? 1 : 1000;
}

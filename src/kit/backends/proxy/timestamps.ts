/** After advance(), the cluster's clock is ahead of a real server's. This translates Unix timestamps between the two. */
import { findExpiryArgument, type TimeArgument } from '../../../server/commands/expiry-argument.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { argvOf, bulksOf } from '../../../server/resp/long-bytes.js';
import { decodeReplyItem, encodeReplyItem, type ReplyFrame } from '../../../server/resp/reply-decoder.js';

/**
 * Matches a timestamp of up to 15 digits. Larger numbers are not exact, and are left for the server to accept
 * or reject.
 */
const TIMESTAMP = /^[1-9]\d{0,14}$/;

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

function timestampOf(name: string, argv: readonly ByteString[]): TimeArgument | null {
  if (name !== 'xclaim') return findExpiryArgument(name, argv);
  const option = argv.findIndex((word, index) => index >= 6 && /^time$/i.test(word));
  return option < 0 ? null : [option + 1, 1];
}

export function withClusterTimestamps(name: string, frame: ReplyFrame, aheadMs: number): ReplyFrame {
  if (aheadMs === 0 || !/^(?:h?p?expire)?time$/.test(name)) return frame;
  const reply = decodeReplyItem(frame);
  const [seconds, microseconds] = reply.items ?? [];
  if (name === 'time' && seconds !== undefined && microseconds !== undefined) {
    const sum = Number(microseconds.text) + Math.round(1000 * aheadMs);
    seconds.text = String(Number(seconds.text) + Math.floor(sum / 1e6));
    microseconds.text = String(sum % 1e6);
  } else
    for (const item of reply.items ?? [reply])
      if (TIMESTAMP.test(item.text ?? ''))
        item.text = String(Number(item.text) + Math.round(aheadMs / unitOf(name)));
  return [encodeReplyItem(reply)];
}

function unitOf(word: string): number {
  return /^h?p/.test(word) ? 1 : 1000;
}

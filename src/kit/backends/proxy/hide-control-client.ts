/**
 * Hides this package's polling connection from a real server's CLIENT LIST, and its ACL user from ACL USERS
 * and ACL LIST. Built-in nodes have neither.
 */
import { decodeReplyItem, encodeReplyItem, type ReplyFrame } from '../../../server/resp/reply-decoder.js';
import type { RelayHost } from './relay-host.js';

/** @param command the command's name and subcommand in lower case. */
export function withoutControlClient(
  command: string,
  frame: ReplyFrame,
  { backend: { controlUser }, ownAddress }: RelayHost,
): ReplyFrame {
  if (command === 'client list') {
    const reply = decodeReplyItem(frame);
    reply.text &&= reply.text.replace(/\bid=\d+ addr=(\S+) .*\n/g, (line, address) =>
      address === ownAddress ? '' : line,
    );
    return [encodeReplyItem(reply)];
  }
  if (controlUser === undefined || (command !== 'acl users' && command !== 'acl list')) return frame;
  const reply = decodeReplyItem(frame);
  const items =
    reply.items?.filter(
      ({ text }) => text !== controlUser && text?.startsWith(`user ${controlUser} `) !== true,
    ) ?? null;
  return [encodeReplyItem({ ...reply, items })];
}

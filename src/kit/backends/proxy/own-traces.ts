/**
 * Hides this package's polling connection from a real server's CLIENT LIST, and its ACL user from ACL USERS
 * and ACL LIST. Built-in nodes have neither.
 */
import { decodeItem, encodeItem, type ReplyFrame } from '../../../server/resp/reply-decoder.js';
import type { RelayHost } from './relay-host.js';

/** @param command the command's name and subcommand in lower case. */
export function withoutOwnTraces(
  command: string,
  frame: ReplyFrame,
  { backend: { ownUser }, ownAddress }: RelayHost,
): ReplyFrame {
  if (command === 'client list') {
    const reply = decodeItem(frame);
    reply.text &&= reply.text.replace(/\bid=\d+ addr=(\S+) .*\n/g, (line, address) =>
      address === ownAddress ? '' : line,
    );
    return [encodeItem(reply)];
  }
  if (ownUser === undefined || (command !== 'acl users' && command !== 'acl list')) return frame;
  const reply = decodeItem(frame);
  const items =
    reply.items?.filter(({ text }) => text !== ownUser && text?.startsWith(`user ${ownUser} `) !== true) ??
    null;
  return [encodeItem({ ...reply, items })];
}

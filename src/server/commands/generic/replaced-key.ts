/** Publishes the keyspace events for a key that RENAME, COPY or RESTORE has overwritten, after the command's own event. */
import type { ByteString } from '../../resp/byte-string.js';
import type { CommandContext } from '../context.js';

export function notifyReplaced(
  { node }: CommandContext,
  key: ByteString,
  database: number,
  hasOtherType: boolean,
): void {
  const { host } = node.keyspace;
  host.notify('o', 'overwritten', key, database);
  if (hasOtherType) host.notify('c', 'type_changed', key, database);
}

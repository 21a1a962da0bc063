/**
 * Decides whether a failover or restart has undone a change of a search index or an alias, which comparing
 * keys cannot show.
 */

import type { Definition } from '../../../../server/commands/modules-port.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';
import type { Contents } from './contents.js';
import type { Step } from './recorded-write.js';

/**
 * Matches the commands that change a search index. Each shard of a cluster runs the form with an underscore.
 */
const INDEX_CHANGE = /^_?ft\.(?:create|alter|dropindex)$/i;
const ALIAS_CHANGE = /^_?ft\.alias/i;

/** Whether the command changed a search index or an alias, and `after` lacks that change. */
export function isIndexChangeGone({ command, argv }: Step, before: Contents, after: Contents): boolean {
  const name = argv[1] ?? '';
  if (ALIAS_CHANGE.test(command.fullName)) return targetOf(before, name) !== targetOf(after, name);
  if (!INDEX_CHANGE.test(command.fullName)) return false;
  return [before, after].some((contents) => differs(targetOf(contents, name) ?? name, before, after));
}

/**
 * Whether `after` has a search index or alias that `before` lacks or defines differently. This detects a lost
 * FLUSHALL or FLUSHDB: an index that the flush had dropped is back after a failover or restart.
 */
export function isIndexBack(before: Contents, after: Contents): boolean {
  return after.definitions.some(([, name = '']) => differs(name, before, after));
}

function differs(name: ByteString, before: Contents, after: Contents): boolean {
  return JSON.stringify(definitionsOf(before, name)) !== JSON.stringify(definitionsOf(after, name));
}

function targetOf(contents: Contents, alias: ByteString): ByteString | undefined {
  return definitionsOf(contents, alias).find(([command]) => command === 'FT.ALIASADD')?.[2];
}

function definitionsOf({ definitions }: Contents, name: ByteString): Definition[] {
  return definitions.filter((definition) => definition[1] === name);
}

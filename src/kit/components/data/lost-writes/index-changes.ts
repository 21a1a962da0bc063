/**
 * Decides whether a failover or restart has undone a change of a search index or an alias, which comparing
 * keys cannot show.
 */

import type { DefinitionCommand } from '../../../../server/commands/modules-api.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';
import type { NodeContents } from './contents.js';
import type { WriteStep } from './recorded-write.js';

/**
 * Matches the commands that change a search index. Each shard of a cluster runs the form with an underscore.
 */
const INDEX_CHANGE = /^_?ft\.(?:create|alter|dropindex)$/i;
const ALIAS_CHANGE = /^_?ft\.alias/i;

/** Whether the command changed a search index or an alias, and `after` lacks that change. */
export function isIndexChangeUndone(
  { command, argv }: WriteStep,
  before: NodeContents,
  after: NodeContents,
): boolean {
  const name = argv[1] ?? '';
  if (ALIAS_CHANGE.test(command.fullName)) return targetOf(before, name) !== targetOf(after, name);
  if (!INDEX_CHANGE.test(command.fullName)) return false;
  return [before, after].some((contents) => differs(targetOf(contents, name) ?? name, before, after));
}

/**
 * Whether `after` has a search index or alias that `before` lacks or defines differently. This detects a lost
 * FLUSHALL or FLUSHDB: an index that the flush had dropped is back after a failover or restart.
 */
export function hasIndexReappeared(before: NodeContents, after: NodeContents): boolean {
  return after.definitions.some(([, name = '']) => differs(name, before, after));
}

function differs(name: ByteString, before: NodeContents, after: NodeContents): boolean {
  return JSON.stringify(definitionsOf(before, name)) !== JSON.stringify(definitionsOf(after, name));
}

function targetOf(contents: NodeContents, alias: ByteString): ByteString | undefined {
  return definitionsOf(contents, alias).find(([command]) => command === 'FT.ALIASADD')?.[2];
}

function definitionsOf({ definitions }: NodeContents, name: ByteString): DefinitionCommand[] {
  return definitions.filter((definition) => definition[1] === name);
}

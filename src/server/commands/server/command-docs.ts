/** How COMMAND DOCS describes a command, in our own words. https://redis.io/docs/latest/commands/command-docs/ */
import type { RedisVersion } from '../../releases/releases.js';
import { firstVersionFor, isSince, since, until } from '../../releases/since.js';
import { MapReply, type Reply, SetReply } from '../../resp/reply.js';
import { argumentDocsOf } from '../arguments/index.js';
import type { ArgumentDoc } from '../arguments/notation.js';
import type { CommandMetadata } from '../command-metadata.js';
import type { KnownCommand } from '../known-command.js';
import { statusSet } from './command-info.js';

/**
 * Since Valkey 9.0, only SENTINEL subcommands and commands with "slave" in their name can still be deprecated.
 */
const deprecatesOldWordsOnly = since({ valkey: '9.0' });
const hasNoDisplayText = until('7.2');

export function deprecationOf({
  declaration: { deprecated },
  fullName,
  version,
}: KnownCommand): CommandMetadata['deprecated'] {
  if (deprecated === undefined || !isSince(version, deprecated.since)) return undefined;
  return !deprecatesOldWordsOnly(version) || /slave|^sentinel/.test(fullName) ? deprecated : undefined;
}

export function documentCommand(command: KnownCommand, version: RedisVersion): Reply {
  const { summary, group, complexity, history, isSystemCommand } = command.declaration;
  if (command.declaration.isUndocumented)
    return new MapReply(['group', group, 'module', command.module?.name ?? '']);
  const docs: Reply[] = ['summary', summary, 'since', command.since, 'group', group];
  if (group === 'module') docs.push('module', command.module?.name ?? '');
  if (complexity !== undefined) docs.push('complexity', complexity);
  const deprecated = deprecationOf(command);
  const isDeprecated = deprecated !== undefined;
  const docFlags = [...(isDeprecated ? ['deprecated'] : []), ...(isSystemCommand ? ['syscmd'] : [])];
  if (docFlags.length > 0) docs.push('doc_flags', statusSet(docFlags));
  if (isDeprecated)
    docs.push(
      'deprecated_since',
      firstVersionFor(version, deprecated.since),
      'replaced_by',
      deprecated.replacedBy,
    );
  const changes = (history ?? []).filter(([first]) => isSince(version, first));
  if (changes.length > 0)
    docs.push(
      'history',
      new SetReply(changes.map(([first, change]) => [firstVersionFor(version, first), change])),
    );
  const described = argumentDocsOf(command);
  if (described.length > 0) docs.push('arguments', describeArguments(described, version));
  if (command.subcommands.size > 0) {
    docs.push(
      'subcommands',
      MapReply.of(
        [...command.subcommands.values()].map((each): [Reply, Reply] => [
          each.fullName,
          documentCommand(each, version),
        ]),
      ),
    );
  }
  return new MapReply(docs);
}

/** Describes arguments as RESP maps, in Redis's field order (addReplyCommandArgList in server.c). */
function describeArguments(all: readonly ArgumentDoc[], version: RedisVersion): Reply[] {
  return all.map((each) => {
    const { name, type, displayText, keySpec, token, since, deprecatedSince, parts } = each;
    const fields: Reply[] = ['name', name, 'type', type];
    // Blocks and choices have no display_text.
    if (!hasNoDisplayText(version) && parts.length === 0) fields.push('display_text', displayText);
    if (keySpec !== undefined) fields.push('key_spec_index', keySpec);
    if (token !== undefined) fields.push('token', token);
    if (since !== undefined) fields.push('since', firstVersionFor(version, since));
    if (deprecatedSince !== undefined)
      fields.push('deprecated_since', firstVersionFor(version, deprecatedSince));
    const flags = [
      ...(each.isOptional ? ['optional'] : []),
      ...(each.isMultiple ? ['multiple'] : []),
      ...(each.repeatsToken ? ['multiple_token'] : []),
    ];
    if (flags.length > 0) fields.push('flags', statusSet(flags));
    if (parts.length > 0) fields.push('arguments', describeArguments(parts, version));
    return new MapReply(fields);
  });
}

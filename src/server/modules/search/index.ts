/** The commands of the search module. https://redis.io/docs/latest/develop/ai/search-and-query/ */
import type { Command, CommandHandler } from '../../commands/command.js';
import type { AclCategory, CommandFlag } from '../../commands/command-metadata.js';
import type { CommandContext, NodeContext } from '../../commands/context.js';
import { moduleCategory } from '../../commands/known-module.js';
import { type ModuleCode, UNSUPPORTED_COMMAND_SUMMARY } from '../../commands/redis-module.js';
import type { ByteString } from '../../resp/byte-string.js';
import { wrongArity } from '../../resp/errors/index.js';
import { OK, type Reply, SetReply } from '../../resp/reply.js';
import { checkAccess } from './access.js';
import { AggregateCommand } from './aggregate/aggregate.js';
import { deleteCursor, readCursor } from './aggregate/cursors.js';
import { INDEX_COMMANDS, INDEX_DEFINITIONS } from './changes.js';
import { broadcastIndexCommand, checkSlots, needsOtherShards, readShards } from './cluster.js';
import { catchSearchErrors, throwSearchError, throwUnsupported } from './errors.js';
import { hybrid } from './hybrid/hybrid.js';
import { Indexes } from './indexing/indexes.js';
import { InfoCommand, tagValues } from './info.js';
import { type ShardedRead, simpleString } from './replies.js';
import { SearchCommand } from './search.js';
import { encodeShardResult, type ShardResult } from './values.js';

type Argv = readonly ByteString[];
type Facts = readonly [arity: number, flags: readonly CommandFlag[], categories: readonly AclCategory[]];

const GROWS: readonly CommandFlag[] = ['write', 'denyoom'];
const REFUSED =
  'PROFILE EXPLAIN EXPLAINCLI SUGADD SUGGET SUGDEL SUGLEN SPELLCHECK DICTADD DICTDEL DICTDUMP SYNUPDATE SYNDUMP CONFIG ADD DEL GET MGET DROP ' +
  '_CREATEIFNX _ALTERIFNX _DROPINDEXIFX _DROPIFX _ALIASADDIFNX _ALIASDELIFX';

const ARGUMENTS: Readonly<Record<string, string>> = {
  'ft.create': 'index option?* !SCHEMA field*',
  'ft.alter': 'index !SKIPINITIALSCAN? !SCHEMA !ADD field*',
  'ft.dropindex': 'index !DD?',
  'ft.aliasadd': 'alias index',
  'ft.aliasupdate': 'alias index',
  'ft.aliasdel': 'alias',
  'ft.search': 'index query option?*',
  'ft.aggregate': 'index query step?*',
  'ft.hybrid': 'index !SEARCH query !VSIM field vector option?*',
  'ft.cursor|read': 'index cursor option?*',
  'ft.cursor|del': 'index cursor',
  'ft.info': 'index',
  'ft.tagvals': 'index field',
};

/** The position of the index name or alias whose ACL access is checked; 0 for none. */
function indexPositionOf(name: string): number {
  if (/ALIAS(ADD|UPDATE)|^(READ|DEL)$/.test(name)) return 2;
  return /ALTER|DROPINDEX|ALIASDEL|SEARCH|AGGREGATE|HYBRID|INFO|TAGVALS/.test(name) ? 1 : 0;
}

function describe(name: string, [arity, flags, categories]: Facts, summary: string): Command {
  return {
    name,
    summary,
    since: '1.0.0',
    group: 'module',
    arity,
    flags: [...flags, 'module'],
    aclCategories: [...categories, moduleCategory('search')],
  };
}

function declare(name: string, facts: Facts, summary: string, run: CommandHandler): Command {
  const indexAt = indexPositionOf(name);
  return {
    ...describe(name, facts, summary),
    run: (context, argv) =>
      catchSearchErrors(context.command, () => {
        if (indexAt !== 0 && summary !== UNSUPPORTED_COMMAND_SUMMARY) checkAccess(context, argv[indexAt]!);
        return run(context, argv);
      }),
  };
}

function internal(name: string, facts: Facts, run: CommandHandler): Command {
  return { ...declare(name, facts, 'Internal command between nodes.', run), isSystemCommand: true };
}

/** Declares a write command, with its internal variants for one shard and for replicas. */
function change(name: string, facts: Facts, summary: string): Command[] {
  const { replicatedAs, isDone, run } = INDEX_COMMANDS[name]!;
  const runHere: CommandHandler = (context, argv) => {
    context.propagateAs([replicatedAs, ...argv.slice(1)]);
    run(context, argv);
    context.node.keyspace.dirty++;
    return OK;
  };
  const commands = [
    declare(`FT.${name}`, facts, summary, (context, argv) =>
      (needsOtherShards(context) ? broadcastIndexCommand : runHere)(context, argv),
    ),
    internal(`_FT.${name}`, facts, runHere),
    internal(replicatedAs, facts, (context, argv) =>
      isDone(Indexes.of(context.node), argv) ? OK : runHere(context, argv),
    ),
  ];
  return replicatedAs === `_FT.${name}` ? commands.slice(0, 2) : commands;
}

/**
 * Declares a read command, and its internal variant for one shard, whose last argument is the slot ranges.
 */
function read(
  name: string,
  facts: Facts,
  summary: string,
  prepare: (context: CommandContext, argv: Argv) => ShardedRead<ShardResult>,
): Command[] {
  const [arity, ...access] = facts;
  const isInfo = name === 'INFO';
  return [
    declare(`FT.${name}`, facts, summary, (context, argv) => {
      if (isInfo && argv.length > 2) return wrongArity('FT.INFO');
      if (needsOtherShards(context)) return readShards(context, argv, () => prepare(context, argv), isInfo);
      const prepared = prepare(context, argv);
      return prepared.readAlone?.() ?? prepared.merge([prepared.readShard(true)], true);
    }),
    internal(`_FT.${name}`, [-Math.abs(arity) - 1, ...access], (context, argv) => {
      if (!isInfo) checkSlots(context.node, argv.at(-1)!);
      return encodeShardResult(prepare(context, argv.slice(0, -1)).readShard(false));
    }),
  ];
}

function cursorCommand(): Command {
  const facts: Facts = [-4, ['readonly'], ['read']];
  const container = describe('FT.CURSOR', [-2, [], []], 'A container for the cursors of FT.AGGREGATE.');
  const refused = ['GC', 'PROFILE'].map((name) =>
    declare(name, facts, UNSUPPORTED_COMMAND_SUMMARY, () => throwUnsupported(`FT.CURSOR ${name}`)),
  );
  const subcommands = [
    declare('READ', facts, 'Reads the next rows of a cursor.', readCursor),
    declare('DEL', facts, 'Deletes a cursor.', deleteCursor),
  ];
  return { ...container, subcommands: [...subcommands, ...refused] };
}

function list({ node }: CommandContext, argv: Argv): Reply {
  return argv.length > 2
    ? wrongArity('FT._LIST')
    : new SetReply([...Indexes.of(node).byName.keys()].map(simpleString));
}

function restore({ node }: CommandContext, [, ...definition]: Argv): Reply {
  const problem = INDEX_DEFINITIONS.problemWith(node, definition);
  if (problem !== null) throwSearchError(problem);
  INDEX_DEFINITIONS.restore(node, definition);
  node.keyspace.dirty++;
  return OK;
}

export function countIndexes(node: NodeContext): number {
  return Indexes.of(node).byName.size;
}

export function loadSearch(): ModuleCode {
  const commands = [
    ...change('CREATE', [-4, GROWS, []], 'Creates an index over hashes or JSON documents.'),
    ...change('ALTER', [-6, GROWS, []], 'Adds fields to an index.'),
    ...change(
      'DROPINDEX',
      [-2, ['write'], ['write', 'slow', 'dangerous']],
      'Deletes an index, and optionally its keys.',
    ),
    ...change('ALIASADD', [-3, GROWS, []], 'Gives an index another name.'),
    ...change('ALIASUPDATE', [-3, GROWS, []], 'Points an alias at an index.'),
    ...change('ALIASDEL', [-2, ['write'], []], 'Deletes an alias.'),
    ...read(
      'SEARCH',
      [-3, ['readonly'], ['read']],
      'Finds documents.',
      (context, argv) => new SearchCommand(context, argv),
    ),
    ...read(
      'AGGREGATE',
      [-3, ['readonly'], ['read']],
      'Groups, computes and sorts over the documents that a query finds.',
      (context, argv) => new AggregateCommand(context, argv),
    ),
    ...read(
      'INFO',
      [-2, ['readonly'], []],
      'Describes an index.',
      (context, argv) => new InfoCommand(context, argv),
    ),
    ...read(
      'TAGVALS',
      [3, ['readonly'], ['read', 'slow', 'dangerous']],
      'Lists the tags of a field.',
      tagValues,
    ),
    declare(
      'FT.HYBRID',
      [-2, ['readonly'], ['read']],
      'Fuses the hits of a text query and a vector query.',
      hybrid,
    ),
    cursorCommand(),
    declare('FT._LIST', [-1, ['readonly'], ['admin', 'slow']], 'Lists the indexes.', list),
    internal(INDEX_DEFINITIONS.restoreCommand, [-4, ['write'], []], restore),
    ...REFUSED.split(' ').map((name) =>
      declare(`FT.${name}`, [-1, ['readonly'], []], UNSUPPORTED_COMMAND_SUMMARY, () =>
        throwUnsupported(`FT.${name}`),
      ),
    ),
  ];
  return { commands, types: [], argumentDocs: ARGUMENTS, definitions: INDEX_DEFINITIONS };
}

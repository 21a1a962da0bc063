/** The commands that change indexes and aliases, on one node. */

import { ownValue } from '../../../base/own-values.js';
import type { CommandContext, NodeContext } from '../../commands/context.js';
import type { DefinitionCommand } from '../../commands/modules-api.js';
import type { ModuleDefinitions } from '../../commands/redis-module.js';
import { mustObeyClient } from '../../commands/session.js';
import { type ByteString, toUpperAscii } from '../../resp/byte-string.js';
import { wrongArity } from '../../resp/errors/index.js';
import { parseExpression } from './aggregate/expression.js';
import { ArgumentReader } from './arguments.js';
import { badArguments, noSuchIndex, SearchError, throwSearchError } from './errors.js';
import { Indexes } from './indexing/indexes.js';
import { checkNewFields, parseFields, parseSchema } from './indexing/parse-schema.js';
import type { IndexSchema } from './indexing/schema.js';
import { SearchIndex } from './indexing/search-index.js';

type Argv = readonly ByteString[];

export interface IndexCommand {
  /** The command that replicas receive. It does nothing if `isDone` is true. */
  readonly replicatedAs: string;
  isDone(indexes: Indexes, argv: Argv): boolean;
  run(context: CommandContext, argv: Argv): void;
}

/** Redis finishes the arity check in the internal `_FT.` command, so the error names that one. */
function checkCount(name: string, isRight: boolean): void {
  if (!isRight) throwSearchError(wrongArity(`_FT.${name}`).text);
}

/**
 * @param isStored the FT.CREATE command may come from an RDB file or AOF of redis-test-cluster 0.3.0, which accepted
 * more forms of fields and FILTER than clients may use now.
 */
function schemaFor({ commands }: NodeContext, argv: Argv, isStored = true): IndexSchema {
  const schema = parseSchema(argv.slice(2));
  if (!isStored) checkNewFields([...schema.fields.values()]);
  if (!isStored && schema.filter !== null) parseExpression(schema.filter.text);
  if (schema.isJson && !commands.modules.some(({ name }) => name === 'ReJSON'))
    throwSearchError("ERR ON JSON needs the module 'json'. Start with modules: true, or add it to the list");
  return schema;
}

function createIndex(node: NodeContext, argv: Argv, isStored = true): SearchIndex {
  const { byName } = Indexes.of(node);
  if (byName.has(argv[1]!)) throwSearchError('SEARCH_INDEX_EXISTS Index already exists');
  const index = new SearchIndex(argv[1]!, schemaFor(node, argv, isStored), node.clock.nowMs());
  index.addDefinition(['FT.CREATE', ...argv.slice(1)]);
  byName.set(index.name, index);
  return index;
}

/** @returns whether the keys have to be indexed again. */
function addFields(index: SearchIndex, argv: Argv, isStored = true): boolean {
  const args = new ArgumentReader(argv, 2);
  const skipsScan = args.accept('SKIPINITIALSCAN');
  if (!args.accept('SCHEMA')) badArguments('ALTER must be followed by SCHEMA');
  if (!args.accept('ADD')) badArguments('Unknown action passed to ALTER SCHEMA');
  const added = parseFields(args, index.schema);
  if (!isStored) checkNewFields(added, index.schema);
  for (const field of added) index.schema.fields.set(field.name, field);
  index.addDefinition(['FT.ALTER', index.name, ...argv.slice(2)]);
  return !skipsScan;
}

function hasFields(indexes: Indexes, argv: Argv): boolean {
  const added = JSON.stringify(argv.slice(2));
  return (
    indexes.find(argv[1]!)?.definitions.some((known) => JSON.stringify(known.slice(2)) === added) ?? true
  );
}

function aliasTarget({ node, session }: CommandContext, name: string, argv: Argv): SearchIndex {
  const indexes = Indexes.of(node);
  const index = indexes.byName.get(argv[2]!) ?? noSuchIndex(argv[2]!);
  checkCount(name, argv.length === 3);
  // An AOF of redis-test-cluster 0.3.0 can have an alias with the name of an index.
  if (indexes.byName.has(argv[1]!) && !mustObeyClient(session))
    throwSearchError('SEARCH_INDEX_EXISTS Alias is the name of an existing index');
  return index;
}

export const INDEX_COMMANDS: Readonly<Record<string, IndexCommand>> = {
  CREATE: {
    replicatedAs: '_FT._CREATEIFNX',
    isDone: ({ byName }, argv) => byName.has(argv[1]!),
    run({ node, session, db }, argv) {
      checkCount('CREATE', argv.length >= 5);
      if (db.index !== 0) throwSearchError('Cannot create index on db != 0');
      const index = createIndex(node, argv, mustObeyClient(session));
      if (!index.schema.flags.has('SKIPINITIALSCAN')) Indexes.of(node).scan(index, session.kind === 'aof');
    },
  },
  ALTER: {
    replicatedAs: '_FT._ALTERIFNX',
    isDone: hasFields,
    run({ node, session }, argv) {
      const indexes = Indexes.of(node);
      const index = indexes.get(argv[1]!);
      if (addFields(index, argv, mustObeyClient(session))) indexes.scan(index, session.kind === 'aof');
    },
  },
  DROPINDEX: {
    replicatedAs: '_FT._DROPINDEXIFX',
    isDone: (indexes, argv) => indexes.find(argv[1]!) === undefined,
    run(context, argv) {
      const indexes = Indexes.of(context.node);
      const index = indexes.get(argv[1]!);
      checkCount('DROPINDEX', argv.length <= 3);
      if (argv.length === 3 && toUpperAscii(argv[2]!) !== 'DD')
        throwSearchError('SEARCH_ARG_UNRECOGNIZED Unknown argument');
      indexes.drop(index);
      context.propagateAs(['_FT._DROPINDEXIFX', index.name]);
      const { db } = context;
      for (const { key } of argv.length === 3 ? index.documents : []) {
        if (!db.delete(key)) continue;
        db.signalModified(key);
        context.notify('g', 'del', key);
        context.alsoPropagate(['DEL', key]);
      }
    },
  },
  ALIASADD: {
    replicatedAs: '_FT._ALIASADDIFNX',
    isDone: ({ aliases, byName }, argv) => aliases.has(argv[1]!) || !byName.has(argv[2]!),
    run(context, argv) {
      const indexes = Indexes.of(context.node);
      const index = aliasTarget(context, 'ALIASADD', argv);
      if (indexes.aliases.has(argv[1]!)) throwSearchError('SEARCH_INDEX_EXISTS Alias already exists');
      indexes.aliases.set(argv[1]!, index);
    },
  },
  ALIASUPDATE: {
    replicatedAs: '_FT.ALIASUPDATE',
    isDone: () => false,
    run(context, argv) {
      Indexes.of(context.node).aliases.set(argv[1]!, aliasTarget(context, 'ALIASUPDATE', argv));
    },
  },
  ALIASDEL: {
    replicatedAs: '_FT._ALIASDELIFX',
    isDone: ({ aliases }, argv) => !aliases.has(argv[1]!),
    run({ node }, argv) {
      checkCount('ALIASDEL', argv.length === 2);
      if (!Indexes.of(node).aliases.delete(argv[1]!)) throwSearchError('Alias does not exist');
    },
  },
};

function restore(node: NodeContext, definition: DefinitionCommand): void {
  const indexes = Indexes.of(node);
  const name = definition[0]!.slice('FT.'.length);
  if (ownValue(INDEX_COMMANDS, name)?.isDone(indexes, definition)) return;
  if (name === 'CREATE') createIndex(node, definition);
  else if (name === 'ALIASADD') indexes.aliases.set(definition[1]!, indexes.get(definition[2]!));
  else messageOf(() => addFields(indexes.get(definition[1]!), definition));
}

/** The message of the SearchError that `attempt` throws; null if it succeeds. */
function messageOf(attempt: () => unknown): string | null {
  try {
    attempt();
    return null;
  } catch (error) {
    if (error instanceof SearchError) return error.message;
    throw error;
  }
}

export const INDEX_DEFINITIONS: ModuleDefinitions = {
  restoreCommand: '_FT._RESTOREIFNX',
  problemWith(node, definition) {
    const [command] = definition;
    if (command === 'FT.CREATE') return messageOf(() => schemaFor(node, definition));
    if (command === 'FT.ALTER') {
      const added = definition.slice(
        definition.findIndex((word, at) => at > 2 && toUpperAscii(word) === 'ADD') + 1,
      );
      return messageOf(() => parseSchema(['SCHEMA', ...added]));
    }
    return command === 'FT.ALIASADD' && definition.length === 3
      ? null
      : `${command} does not define an index`;
  },
  // If the node already has an index of the restored name, it keeps that index, and adds the FT.ALTER fields that fit.
  restore,
};

/** The commands of vector sets. https://redis.io/docs/latest/develop/data-types/vector-sets/ */

import type { Command, CommandGroupTable, CommandHandler } from '../../commands/command.js';
import type { ModuleCode } from '../../commands/redis-module.js';
import { until } from '../../releases/since.js';
import { wrongArity } from '../../resp/errors/index.js';
import { vectorSetArguments } from './argument-docs.js';
import { vadd, vrem, vsetattr } from './change.js';
import { vcard, vdim, vemb, vgetattr, vinfo, vismember, vlinks, vrandmember, vrange } from './read.js';
import { vsim } from './search.js';
import { vectorSetType } from './vector-set-value.js';

export const vectorSetCommands: CommandGroupTable = [
  vadd,
  vcard,
  vdim,
  vemb,
  vgetattr,
  vinfo,
  vismember,
  vlinks,
  vrandmember,
  vrange,
  vrem,
  vsetattr,
  vsim,
];

/** Redis 8.0 registers these commands without arity and documentation, so MULTI queues a call with too few arguments. */
function withOwnArityCheck(command: Command): Command {
  const { name, arity } = command;
  const run: CommandHandler = (context, argv) =>
    (arity < 0 ? argv.length >= -arity : argv.length === arity)
      ? command.run!(context, argv)
      : wrongArity(name);
  return {
    ...command,
    variants: [
      ...(command.variants ?? []),
      [until({ redis: '8.2' }), { arity: -1, isUndocumented: true, run }],
    ],
  };
}

export function loadVectorSets(): ModuleCode {
  return {
    commands: vectorSetCommands.map(withOwnArityCheck),
    types: [vectorSetType],
    argumentDocs: vectorSetArguments,
  };
}

/** What the commands of this module share: their declaration and the lookup of keys. */
import type { Command } from '../../commands/command.js';
import type { CommandFlag, KeySpec } from '../../commands/command-metadata.js';
import type { CommandContext } from '../../commands/context.js';
import { moduleCategory } from '../../commands/known-module.js';
import type { ByteString } from '../../resp/byte-string.js';
import { WRONG_TYPE } from '../../resp/errors/index.js';
import type { Reply } from '../../resp/reply.js';
import { catchTsdbErrors, throwRawError, throwTsdbError } from './arguments.js';
import { Series } from './series.js';

interface Declaration {
  readonly name: string;
  readonly summary: string;
  readonly arity: number;
  readonly flags: readonly CommandFlag[];
  readonly keySpecs: readonly KeySpec[];
  /** Adds the command to the ACL category `fast`. */
  readonly isFast?: true;
  readonly isSystemCommand?: true;
  /** @param args the arguments after the command name. */
  run(context: CommandContext, args: readonly ByteString[]): Reply;
}

export function timeSeriesCommand({ isFast, run, ...facts }: Declaration): Command {
  const { name, flags } = facts;
  return {
    ...facts,
    since: '1.0.0',
    group: 'module',
    flags: flags.includes('module') ? flags : [...flags, 'module'],
    aclCategories: name.startsWith('ts.')
      ? [
          flags.includes('write') ? 'write' : 'read',
          ...(isFast ? ['fast' as const] : []),
          moduleCategory('timeseries'),
        ]
      : [],
    run: (context, argv) => catchTsdbErrors(name, () => run(context, argv.slice(1))),
  };
}

/** The key's series; null if the key is missing, and undefined if it has another type. */
export function peekSeries({ db, command }: CommandContext, key: ByteString): Series | null | undefined {
  const value = command.isWrite ? db.lookupWrite(key) : db.lookupRead(key);
  if (value === undefined) return null;
  return value instanceof Series ? value : undefined;
}

export function findSeries(context: CommandContext, key: ByteString): Series | null {
  const series = peekSeries(context, key);
  return series === undefined ? throwRawError(`ERR ${WRONG_TYPE.text}`) : series;
}

export function getSeries(context: CommandContext, key: ByteString): Series {
  return findSeries(context, key) ?? throwTsdbError('the key does not exist');
}

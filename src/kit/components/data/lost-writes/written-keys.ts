/** What a write does to each of its keys, mostly from the key specs of its command. */

import type { KeySpecFlag } from '../../../../server/commands/command-metadata.js';
import { keyReferencesOf } from '../../../../server/commands/key-references.js';
import type { KnownCommand } from '../../../../server/commands/known-command.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';
import { type KeyId, keyIdOf } from './contents.js';
import type { RecordedWrite, WriteStep } from './recorded-write.js';

interface WrittenKeys {
  /** All keys that the command may change. */
  readonly written: readonly KeyId[];
  /** The keys that the command may add to or overwrite. */
  readonly targets: readonly KeyId[];
  /** The keys whose values the command moves or copies to the targets. */
  readonly sources: readonly KeyId[];
  /** The keys from which the command takes elements or the value, which a script can then store elsewhere. */
  readonly drawn: readonly KeyId[];
  /** The keys that no longer exist after the command. */
  readonly removed: readonly KeyId[];
}

const REMOVALS = new Set(['del', 'unlink', 'getdel', 'migrate', 'rename', 'renamenx']);

const MEMBER_WRITES = new Set(
  [
    'hset hmset hsetnx hsetex hincrby hincrbyfloat hdel hgetdel hgetex hexpire hpexpire hexpireat hpexpireat hpersist',
    'sadd srem smove zadd zincrby zrem geoadd lpush rpush lpushx rpushx linsert lrem',
  ].flatMap((names) => names.split(' ')),
);

/** Whether the command runs a script or function, which may write keys that it does not declare. */
export function isScript({ fullName }: KnownCommand): boolean {
  return fullName === 'eval' || fullName === 'evalsha' || fullName === 'fcall';
}

export function isFlush({ command }: WriteStep): boolean {
  return command.fullName === 'flushall' || command.fullName === 'flushdb';
}

/** Whether the command overwrites or deletes its keys regardless of their previous values. */
export function overwritesKeys({ command: { fullName }, argv }: WriteStep): boolean {
  if (fullName === 'set') return !argv.slice(3).some((word) => /^(nx|get|keepttl|if\w+)$/i.test(word));
  return ['setex', 'psetex', 'mset', 'del', 'unlink'].includes(fullName);
}

/** Whether the command changes only fields, members or elements that are among its arguments. */
export function changesOnlyNamedMembers({ fullName }: KnownCommand): boolean {
  return MEMBER_WRITES.has(fullName);
}

/**
 * Classifies the keys of a write by what it does to them.
 * @param finalDb maps a database index to the one that has its keys after later SWAPDB commands.
 */
export function writtenKeysOf(
  { command, argv, db }: WriteStep,
  finalDb: (db: number) => number,
): WrittenKeys {
  const name = command.fullName;
  const idAt = (position: number, index = db): KeyId => keyIdOf(finalDb(index), argv[position] as ByteString);
  if (name === 'move') {
    const [sources, targets] = [[idAt(1)], [idAt(1, Number(argv[2]))]];
    return { written: [...sources, ...targets], targets, sources, drawn: [], removed: sources };
  }
  if (name === 'copy') {
    const option = argv.findLastIndex((word, position) => position > 2 && word.toLowerCase() === 'db');
    const targets = [idAt(2, option < 0 ? db : Number(argv[option + 1]))];
    return { written: targets, targets, sources: [idAt(1)], drawn: [], removed: [] };
  }
  const references = keyReferencesOf(command, argv);
  const where = (holds: (flags: readonly KeySpecFlag[]) => boolean): KeyId[] =>
    references.filter(({ flags }) => holds(flags)).map(({ position }) => idAt(position));
  const isSource = (flags: readonly KeySpecFlag[]): boolean =>
    flags.includes('RO') || flags.includes('delete');
  const targets = where((flags) => !isSource(flags));
  return {
    written: where((flags) => !flags.includes('RO')),
    targets,
    sources: targets.length === 0 ? [] : where(isSource),
    // DELEX compares the value that it deletes, but does not return it.
    drawn: name === 'delex' ? [] : where((flags) => flags.includes('delete') && !flags.includes('RM')),
    removed: REMOVALS.has(name) ? where(isSource) : [],
  };
}

/** The keys that a command or a script has written. */
export function writtenKeyIdsOf(write: RecordedWrite): KeyId[] {
  const steps: readonly WriteStep[] = write.steps ?? [write];
  return [...new Set(steps.flatMap((step) => writtenKeysOf(step, (db) => db).written))];
}

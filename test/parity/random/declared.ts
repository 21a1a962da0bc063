/**
 * Generates data commands from a release's declarations. Each gets the arguments that COMMAND DOCS describes, with
 * values that suit their names. A new command of a release is therefore compared without further work.
 */
import { argumentDocsOf } from '../../../src/server/commands/arguments/index.js';
import type { ArgumentDoc } from '../../../src/server/commands/arguments/notation.js';
import type { CommandGroup } from '../../../src/server/commands/command-metadata.js';
import type { ResolvedCommand } from '../../../src/server/commands/table.js';
import { commandTableOf } from '../../../src/server/modules/command-table.js';
import type { RedisVersion } from '../../../src/server/releases/releases.js';
import { truncatesHpersist } from '../valkey-bugs.js';
import type { Comparison } from './comparison.js';
import { type CommandForm, hasForm } from './coverage.js';
import type { Dice } from './dice.js';
import { fittingValues, setUpCommands } from './prepared.js';
import { expandPlaceholder } from './vocabulary.js';

/** The keys of each group, in the words of the vocabulary. */
const KEYS_OF: Partial<Record<CommandGroup, string>> = {
  string: 'string',
  bitmap: 'bits',
  hyperloglog: 'log',
  list: 'list',
  set: 'set',
  hash: 'hash',
  'sorted-set': 'zset',
  geo: 'geo',
  stream: 'stream',
  array: 'array',
  generic: 'any',
};

/**
 * Commands that are random, block, use a cursor or read more than the data. The patterns of families.ts cover most of
 * them. Lexicographic ranges among unequal scores depend on the random levels of a skiplist.
 */
const LEFT_OUT =
  /^(spop|srandmember|hrandfield|zrandmember|randomkey|migrate|restore|wait|waitaof|sort|sort_ro|pfselftest|pfdebug|[hsz]?scan|object\|.*|.*\|help|xinfo\|.*|xidmprecord|keys|dump|zlexcount|z[a-z]*bylex)$/;

const COMPARISONS: Readonly<Record<string, Comparison>> = {
  dump: 'dump',
  smembers: 'items',
  sinter: 'items',
  sunion: 'items',
  sdiff: 'items',
  hkeys: 'items',
  hvals: 'items',
  hgetall: 'pairs',
  geosearch: 'items',
  georadius: 'items',
  georadius_ro: 'items',
  georadiusbymember: 'items',
  georadiusbymember_ro: 'items',
  ttl: 'near',
  pttl: 'near',
  expiretime: 'near',
  pexpiretime: 'near',
  httl: 'near',
  hpttl: 'near',
  hexpiretime: 'near',
  hpexpiretime: 'near',
  arinfo: 'layout',
  sscan: 'scan',
  hscan: 'scan',
  zscan: 'scan',
  srandmember: 'kind',
  hrandfield: 'kind',
  zrandmember: 'kind',
  spop: 'kind',
  'object|idletime': 'kind',
};

/** Names of arguments that say more than their type. */
const WORDS: Readonly<Record<string, string>> = {
  seconds: 'seconds',
  milliseconds: 'milliseconds',
  'unix-time-seconds': 'unixtime',
  'unix-time-milliseconds': 'unixtimems',
  value: 'value',
  'ifeq-value': 'value',
  'ifne-value': 'value',
  // Redis 8.6 reports an invalid digest after the old value, so that one SET gets two replies.
  'ifdeq-digest': 'digest',
  'ifdne-digest': 'digest',
  element: 'element',
  pivot: 'common',
  field: 'field',
  member: 'member',
  score: 'score',
  increment: 'int',
  decrement: 'int',
  count: 'count',
  offset: 'offset',
  start: 'index',
  stop: 'index',
  end: 'index',
  index: 'index',
  min: 'bound',
  max: 'bound',
  id: 'id',
  group: 'group',
  consumer: 'consumer',
  longitude: 'longitude',
  latitude: 'latitude',
  radius: 'distance',
  width: 'distance',
  height: 'distance',
  weight: 'weight',
  bit: 'bit',
  lowerbound: 'int',
  upperbound: 'int',
  integer: 'int',
};
const MEMBERS: Partial<Record<CommandGroup, string>> = { 'sorted-set': 'zmember', geo: 'place' };
/** Redis 8.6.3 does not survive a field that it is given twice. */
const CRASHES_ON_REPEATED = new Set(['hsetex']);
/**
 * They would block, name another database, take the time for an ID, range by name, order entries by the millisecond, or store a
 * distance whose last digit depends on the server's C library. `prepared` uses them.
 */
const LEFT_OUT_TOKENS = new Set(['BLOCK', 'DB', '*', 'BYLEX', 'CLAIM', 'STOREDIST']);

export interface DeclaredCommand {
  readonly call: readonly string[];
  readonly comparison: Comparison;
}

export class DeclaredCommands {
  /** Every command on keys of the built-in types. */
  readonly all: readonly ResolvedCommand[];
  readonly #commands: readonly ResolvedCommand[];

  constructor(version: RedisVersion) {
    const all = [...commandTableOf(version).commands.values()];
    this.all = all
      .flatMap((command) => [command, ...command.subcommands.values()])
      .filter(
        ({ declaration, subcommands, keySpecs }) =>
          subcommands.size === 0 && keySpecs.length > 0 && KEYS_OF[declaration.group] !== undefined,
      );
    this.#commands = this.all.filter(
      ({ fullName, flags }) =>
        (!flags.has('blocking') || fullName.startsWith('xread')) &&
        !LEFT_OUT.test(fullName) &&
        !(fullName === 'hpersist' && truncatesHpersist(version)),
    );
  }

  next(dice: Dice): DeclaredCommand {
    const command = dice.oneOf(this.#commands);
    let words: string[];
    do {
      words = command.fullName.toUpperCase().split('|');
      new Speaker(dice, command).say(argumentDocsOf(command), words);
    } while ((CRASHES_ON_REPEATED.has(command.fullName) && hasRepeated(words)) || racesTheClock(words));
    return { call: words, comparison: comparisonOf(command) };
  }

  /** A call of that form with arguments that fit, the commands that prepare its keys, and those keys. */
  prepared(dice: Dice, form: CommandForm): DeclaredCommand & { setup: string[][]; keys: string[] } {
    const { command } = form;
    const { group } = command.declaration;
    const keys = [0, 1, 2].map((index) => `{t}prepared${index}`);
    let call: string[];
    do {
      call = command.fullName.toUpperCase().split('|');
      new Speaker(dice, command, keys).say(argumentDocsOf(command), call);
    } while (!hasForm(call, form) || (CRASHES_ON_REPEATED.has(command.fullName) && hasRepeated(call)));
    // Redis 6.2 takes units only in lower case.
    if (command.version === '6.2')
      call = call.map((word) => (/^(M|KM|FT|MI)$/.test(word) ? word.toLowerCase() : word));
    return { call, comparison: comparisonOf(command), setup: setUpCommands(group, keys), keys };
  }
}

function comparisonOf({ fullName, declaration }: ResolvedCommand): Comparison {
  return COMPARISONS[fullName] ?? (declaration.group === 'stream' ? 'times' : 'exact');
}

/** With the same time to live as before, the answer turns on whether a millisecond has passed. EXPIREAT has these conditions too. */
function racesTheClock([name = '', , , condition]: readonly string[]): boolean {
  return /^H?P?EXPIRE$/.test(name) && (condition === 'GT' || condition === 'LT');
}

function hasRepeated(words: readonly string[]): boolean {
  const fields = words.slice(words.indexOf('FIELDS') + 2).filter((_, index) => index % 2 === 0);
  return new Set(fields).size < fields.length;
}

class Speaker {
  readonly #dice: Dice;
  readonly #group: CommandGroup;
  readonly #command: string;
  /** The prepared keys; null for random arguments. */
  readonly #keys: readonly string[] | null;
  /** The position of a count argument, which is filled in once the items after it are known. */
  #countAt: number | null = null;

  constructor(dice: Dice, command: ResolvedCommand, keys: readonly string[] | null = null) {
    this.#dice = dice;
    this.#group = command.declaration.group;
    this.#command = command.fullName;
    this.#keys = keys;
  }

  say(all: readonly ArgumentDoc[], words: string[]): void {
    for (const argument of all) this.#say(argument, words);
  }

  #say(argument: ArgumentDoc, words: string[]): void {
    const dice = this.#dice;
    const { token, type, isMultiple, isOptional, repeatsToken } = argument;
    if (token !== undefined && LEFT_OUT_TOKENS.has(token) && (this.#keys === null || token === '*')) {
      if (!isOptional) this.#speak('newid', words);
      return;
    }
    if (isOptional && !dice.oneIn(3)) return;
    const times = isMultiple ? dice.between(1, 3) : 1;
    for (let time = 0; time < times; time++) {
      if (token !== undefined && (time === 0 || repeatsToken)) words.push(token);
      if (type === 'oneof') this.#say({ ...dice.oneOf(argument.parts), isOptional: false }, words);
      else if (type === 'block') this.say(argument.parts, words);
      else if (type !== 'pure-token') this.#value(argument, words);
    }
    if (isMultiple && this.#countAt !== null) {
      words[this.#countAt] = String(dice.oneIn(30) ? dice.below(4) : times);
      this.#countAt = null;
    }
  }

  #value({ name, type }: ArgumentDoc, words: string[]): void {
    if (/^num/.test(name)) {
      this.#countAt = words.length;
      words.push('1');
    } else if (this.#keys !== null) {
      words.push(
        this.#dice.oneOf(
          type === 'key' ? this.#keys : fittingValues(this.#group, this.#command, name, type === 'string'),
        ),
      );
    } else if (this.#group === 'array' && type !== 'key') {
      this.#speak(type === 'string' && name !== 'start' && name !== 'end' ? 'value' : 'position', words);
    } else if (type === 'key') {
      this.#speak(KEYS_OF[this.#group] as string, words);
    } else if (name === 'member') {
      this.#speak(MEMBERS[this.#group] ?? 'member', words);
    } else if (type === 'unix-time') {
      this.#speak(WORDS[name] ?? 'unixtime', words);
    } else {
      this.#speak(
        WORDS[name] ?? (type === 'integer' ? 'smallint' : type === 'double' ? 'float' : 'value'),
        words,
      );
    }
  }

  #speak(word: string, words: string[]): void {
    expandPlaceholder(word, this.#dice, words);
  }
}

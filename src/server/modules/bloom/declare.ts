/** What the commands of this module share: their declaration, key lookup and arguments. */
import type { Command } from '../../commands/command.js';
import type { AclCategory, CommandFlag } from '../../commands/command-metadata.js';
import type { CommandContext } from '../../commands/context.js';
import { oneKey } from '../../commands/key-specs.js';
import { moduleCategory } from '../../commands/known-module.js';
import type { ConfigValues } from '../../config/config.js';
import type { ModuleValue } from '../../keyspace/values/module-value.js';
import type { ByteString } from '../../resp/byte-string.js';
import { parseDouble } from '../../resp/double.js';
import { WRONG_TYPE, wrongArity } from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply, FALSE, MapReply, type Reply, SimpleString, TRUE } from '../../resp/reply.js';
import type { BloomConfig } from './directives.js';

/** Ends a command with an error reply. */
class Refusal extends Error {}

export function throwBloomError(message: string): never {
  throw new Refusal(message);
}

export class BloomCommandCall<Value extends ModuleValue> {
  readonly context: CommandContext;
  readonly key: ByteString;
  /** The arguments after the key. */
  readonly args: readonly ByteString[];
  readonly #family: Family<Value>;

  constructor(family: Family<Value>, context: CommandContext, [, key = '', ...args]: readonly ByteString[]) {
    this.#family = family;
    this.context = context;
    this.key = key;
    this.args = args;
  }

  get config(): BloomConfig {
    return this.context.node.config.values as ConfigValues & BloomConfig;
  }

  /** The key's value; null if the key is missing, and undefined if it has another type. */
  peek(key = this.key): Value | null | undefined {
    const { db, command } = this.context;
    const value = command.isWrite ? db.lookupWrite(key) : db.lookupRead(key);
    if (value === undefined) return null;
    return value instanceof this.#family.type ? value : undefined;
  }

  find(key = this.key): Value | null {
    const value = this.peek(key);
    return value === undefined ? throwBloomError(WRONG_TYPE.text) : value;
  }

  get(key = this.key): Value {
    return this.find(key) ?? throwBloomError(this.#family.missing);
  }

  store(value: Value): Value {
    this.context.db.set(this.key, value);
    return value;
  }

  changed<Result>(reply: Result): Result {
    this.context.db.signalModified(this.key);
    return reply;
  }

  checkArity(isValid: boolean): void {
    if (!isValid) throwBloomError(wrongArity(this.context.command.fullName).text);
  }
}

interface Family<Value extends ModuleValue> {
  readonly type: abstract new (...args: never[]) => Value;
  readonly category: string;
  /** The error for a missing key. */
  readonly missing: string;
}

/** For each kind of command: its command flags, then its extra ACL categories. */
const ACCESS = {
  write: [['write', 'denyoom'], []],
  create: [['write', 'denyoom'], ['fast']],
  remove: [['write', 'fast'], []],
  read: [['readonly'], []],
  rank: [['readonly'], ['fast']],
  test: [['readonly', 'fast'], []],
  info: [['readonly', 'fast'], ['fast']],
} as const satisfies Record<string, readonly [readonly CommandFlag[], readonly AclCategory[]]>;

export function commandFactoryFor<Value extends ModuleValue>(family: Family<Value>) {
  return (
    name: string,
    arity: number,
    access: keyof typeof ACCESS,
    summary: string,
    run: (call: BloomCommandCall<Value>) => Reply,
  ): Command => {
    const [flags, categories] = ACCESS[access];
    const isWrite = flags[0] === 'write';
    return {
      name,
      summary,
      arity,
      since: '1.0.0',
      group: 'module',
      flags: [...flags, 'module'],
      aclCategories: [isWrite ? 'write' : 'read', ...categories, moduleCategory(family.category)],
      keySpecs: [
        arity === -1
          ? oneKey(1, 'RW', 'access', 'update')
          : oneKey(1, isWrite || name.endsWith('.scandump') ? 'RW' : 'RO'),
      ],
      run(context, argv) {
        if (arity === -1 && argv.length !== 2) return wrongArity(name);
        try {
          return run(new BloomCommandCall(family, context, argv));
        } catch (error) {
          if (error instanceof Refusal) return new ErrorReply(error.message);
          throw error;
        }
      },
    };
  };
}

export function integerArgumentOrFail(
  text: ByteString | undefined,
  error: string,
  min = Number.NEGATIVE_INFINITY,
  max = Number.POSITIVE_INFINITY,
  rangeError = error,
): number {
  const value = Number(parseInteger(text ?? '') ?? throwBloomError(error));
  return value >= min && value <= max ? value : throwBloomError(rangeError);
}

export function doubleArgumentOrFail(text: ByteString | undefined, error: string): number {
  return parseDouble(text ?? '') ?? throwBloomError(error);
}

export function indexOfWord(args: readonly ByteString[], word: string): number {
  return args.findIndex((arg) => arg.toLowerCase() === word);
}

export function booleanReply(value: boolean): Reply {
  return value ? TRUE : FALSE;
}

export function infoMapReply(fields: Readonly<Record<string, Reply>>): Reply {
  return new MapReply(
    Object.entries(fields).flatMap(([name, value]): Reply[] => [new SimpleString(name), value]),
  );
}

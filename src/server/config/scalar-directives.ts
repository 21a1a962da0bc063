// The directive types yes/no, choice, set of choices, and text: boolConfig, enumConfig, stringConfig and sdsConfig in config.c.

import { ownValue } from '../../base/own-values.js';
import type { RedisVersion } from '../releases/releases.js';
import { isSince, type Since } from '../releases/since.js';
import { asCString, type ByteString } from '../resp/byte-string.js';
import type { AcceptedValue, Directive, DirectiveOptions, RefusedValue } from './directive.js';
import { quoteArgument } from './quote-argument.js';

export function yesNo(
  defaultValue: boolean,
  options: DirectiveOptions & {
    refusesLater?: NonNullable<Directive<boolean>['refusesLater']>;
  } = {},
): Directive<boolean> {
  const print = (value: boolean): ByteString => (value ? 'yes' : 'no');
  return {
    ...options,
    defaultValue,
    parse(args) {
      const word = asCString(args[0] ?? '').toLowerCase();
      if (word !== 'yes' && word !== 'no') return { refused: "argument must be 'yes' or 'no'" };
      return { value: word === 'yes', text: word };
    },
    print,
    rewrite: (name, value) => [{ line: `${name} ${print(value)}`, force: value !== defaultValue }],
  };
}

export interface EnumOptions<W extends string> extends DirectiveOptions {
  /** Other spellings of a word. They are listed in the error after the word they stand for. */
  readonly synonyms?: Readonly<Record<string, W>>;
  /** The first release of each word that was added after 7.0. */
  readonly wordsSince?: Readonly<Partial<Record<W, Since>>>;
  /** The error for an unknown word, instead of the list of valid ones. */
  readonly refused?: string;
}

/** A directive whose value is one of several words, case-insensitive. */
export function enumDirective<const W extends string>(
  words: readonly W[],
  defaultValue: NoInfer<W>,
  options: EnumOptions<NoInfer<W>> = {},
): Directive<W> {
  const synonyms: Readonly<Record<string, W>> = options.synonyms ?? {};
  return {
    ...options,
    defaultValue,
    parse(args, { version }): AcceptedValue<W> | RefusedValue {
      const word = asCString(args[0] ?? '').toLowerCase();
      const known = words.filter((each) => {
        const first = options.wordsSince?.[each];
        return first === undefined || isSince(version, first);
      });
      const value = known.find((each) => each.toLowerCase() === word) ?? ownValue(synonyms, word);
      if (args.length === 1 && value !== undefined) return { value, text: value };
      if (options.refused !== undefined) return { refused: options.refused };
      return mustBeOneOf(
        known.flatMap((each) => [
          each,
          ...Object.keys(synonyms).filter((synonym) => synonyms[synonym] === each),
        ]),
      );
    },
    print: (value) => value,
    rewrite: (name, value) => [{ line: `${name} ${value}`, force: value !== defaultValue }],
  };
}

/**
 * A directive that takes several words. The first of `words` means none. The value lists the chosen words, separated by spaces.
 */
export function multiEnumDirective(
  words: readonly [string, ...string[]],
  options: DirectiveOptions & {
    readonly conflict?: readonly [string, string, string];
    /** A word that means all the options. Choosing them all yields this word. */
    readonly all?: string;
    readonly refusesLater?: NonNullable<Directive<string>['refusesLater']>;
  } = {},
): Directive<string> {
  const [none] = words;
  return {
    ...options,
    multiArgument: true,
    defaultValue: none,
    parse(args): AcceptedValue<string> | RefusedValue {
      const asked = new Set(args.map((arg) => asCString(arg).toLowerCase()));
      if (asked.size === 0 || [...asked].some((word) => !words.includes(word))) return mustBeOneOf(words);
      if (options.conflict !== undefined) {
        const [one, other, refused] = options.conflict;
        if (asked.has(one) && asked.has(other)) return { refused };
      }
      const { all } = options;
      const single = words.filter((word) => word !== none && word !== all);
      const chosen = single.filter((word) => asked.has(word));
      const isAll = all !== undefined && (asked.has(all) || chosen.length === single.length);
      const value = isAll ? all : chosen.length === 0 ? none : chosen.join(' ');
      return { value, text: value };
    },
    print: (value) => value,
    rewrite: (name, value) => [{ line: `${name} ${value}`, force: value !== none }],
  };
}

export interface TextOptions extends DirectiveOptions {
  /** Whether '' is a real value. Otherwise it means that the directive is unset. */
  readonly emptyIsValue?: true;
  /** Whether the value may hold any byte (Redis's "sds" type). Otherwise it ends at a NUL. */
  readonly binary?: true;
  readonly validate?: (value: ByteString, version: RedisVersion) => string | null;
}

export function stringDirective(defaultValue: ByteString, options: TextOptions = {}): Directive<ByteString> {
  return {
    ...options,
    defaultValue,
    parse([arg = ''], { version }): AcceptedValue<ByteString> | RefusedValue {
      const value = options.binary === true ? arg : asCString(arg);
      const refused = options.validate?.(value, version) ?? null;
      return refused === null ? { value, text: value } : { refused };
    },
    print: (value) => value,
    rewrite(name, value) {
      if (value === '' && options.emptyIsValue !== true) return [];
      return [{ line: `${name} ${quoteArgument(value)}`, force: value !== defaultValue }];
    },
  };
}

/** Redis formats the list into a buffer of this size. */
const REASON_LIMIT = 255;

function mustBeOneOf(words: readonly string[]): RefusedValue {
  return { refused: `argument(s) must be one of the following: ${words.join(', ')}`.slice(0, REASON_LIMIT) };
}

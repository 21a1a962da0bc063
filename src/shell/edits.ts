/** Inserts text into a command line, also into the script of a shell within a shell. Everything else stays as it was written. */
import type { WordPart } from 'unbash';
import { quote } from './quote.js';

/** A change to a command line: text inserted into the argument at index `arg`, or new arguments after it. */
export type CommandLineEdit =
  | { readonly arg: number; readonly offset: number; readonly text: string }
  | { readonly arg: number; readonly added: readonly string[] };

/**
 * Returns the edits that insert literal text into a value, or none if the value is not on the command line.
 */
export type TextInserter = (offset: number, text: string) => CommandLineEdit[];

export const NO_INSERTION: TextInserter = () => [];

/** A shell word after expansion, with functions that edit it on the original command line. */
export interface ExpandedWord {
  readonly value: string;
  /** The source text of the word, before expansion. */
  readonly text: string;
  /** Whether the word contains no variable and no command substitution. */
  readonly isLiteral: boolean;
  readonly insert: TextInserter;
  /** Returns the edits that add NAME=value words after this word. */
  assign(variables: Readonly<Record<string, string>>): CommandLineEdit[];
}

export function wordOfArgument(value: string, arg: number): ExpandedWord {
  return {
    ...{ value, text: value, isLiteral: true },
    insert: (offset, text) => [{ arg, offset, text }],
    assign: (variables) => [{ arg, added: Object.entries(variables).map((pair) => pair.join('=')) }],
  };
}

export function readOnlyWord(value: string): ExpandedWord {
  return { value, text: value, isLiteral: true, insert: NO_INSERTION, assign: () => [] };
}

/** Formats variables as quoted NAME=value words, each with a leading space. */
export function formatAssignments(variables: Readonly<Record<string, string>>): string {
  return Object.entries(variables)
    .map(([name, value]) => ` ${name}=${quote(value)}`)
    .join('');
}

/** Flattens the double-quoted parts of a word, and pairs each part with its enclosing quote, or with ''. */
export function flattenQuotedParts(parts: readonly WordPart[], open = ''): (readonly [WordPart, string])[] {
  return parts.flatMap((part) =>
    part.type === 'DoubleQuoted' ? flattenQuotedParts(part.parts, '"') : [[part, open] as const],
  );
}

/**
 * Returns a function that inserts text into a word at an offset of its expanded value.
 * @param script inserts text into the script that contains the word.
 * @param lengthOf returns the expanded length of a part.
 */
export function inserterFor(
  parts: readonly WordPart[],
  script: TextInserter,
  lengthOf: (part: WordPart) => number,
): TextInserter {
  const leaves = flattenQuotedParts(parts).map(([part, open]) => ({ part, open, length: lengthOf(part) }));
  return (offset, text) => {
    let rest = offset;
    for (const { part, open, length } of leaves) {
      const at = (position: number, mark = open): CommandLineEdit[] =>
        script(position, mark + quote(text) + mark);
      if (rest === 0 || rest === length) return at(rest === 0 ? part.pos : part.end);
      if (rest < length && part.type === 'SingleQuoted') return at(part.pos + 1 + rest, "'");
      if (rest < length)
        return part.type === 'Literal' ? at(part.pos + writtenLength(part.text, rest, open)) : [];
      rest -= length;
    }
    return [];
  };
}

/** Returns the source length of the first `count` characters of a literal, including escaping backslashes. */
function writtenLength(text: string, count: number, open: string): number {
  const characters = text.match(open === '' ? /(?:\\\n)*\\?./gs : /(?:\\\n)*(?:\\["$`\\]|.)/gs) ?? [];
  return characters.slice(0, count).join('').length;
}

/**
 * Applies edits to a command line. Duplicates, which come from the iterations of a loop, are applied once.
 */
export function withEdits(args: readonly string[], edits: readonly CommandLineEdit[]): string[] {
  const unique = [...new Map(edits.map((edit) => [JSON.stringify(edit), edit])).values()];
  return args.flatMap((given, index) => {
    const own = unique.filter(({ arg }) => arg === index);
    const edited = own
      .filter((edit) => 'offset' in edit)
      .sort((one, other) => one.offset - other.offset)
      .reduceRight((all, { offset, text }) => all.slice(0, offset) + text + all.slice(offset), given);
    return [edited, ...own.flatMap((edit) => ('added' in edit ? edit.added : []))];
  });
}

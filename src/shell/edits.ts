/** Inserts text into a command line, also into the script of a shell within a shell. Everything else stays as it was written. */
import type { WordPart } from 'unbash';
import { quote } from './quote.js';

/** It inserts text into an argument of the command line, or new arguments behind it. */
export type Edit =
  | { readonly arg: number; readonly offset: number; readonly text: string }
  | { readonly arg: number; readonly added: readonly string[] };

/** Inserts literal text at an offset of a value. It gives no edit if that place is not on the command line. */
export type Insert = (offset: number, text: string) => Edit[];

export const READ_ONLY: Insert = () => [];

/** An expanded word with its position. */
export interface Field {
  readonly value: string;
  /** As it was written. */
  readonly text: string;
  /** It has no variable and no command substitution. */
  readonly isLiteral: boolean;
  readonly insert: Insert;
  /** Adds words of the form NAME=value behind it. */
  assign(variables: Readonly<Record<string, string>>): Edit[];
}

export function fieldOfArgument(value: string, arg: number): Field {
  return {
    ...{ value, text: value, isLiteral: true },
    insert: (offset, text) => [{ arg, offset, text }],
    assign: (variables) => [{ arg, added: Object.entries(variables).map((pair) => pair.join('=')) }],
  };
}

export function fixedField(value: string): Field {
  return { value, text: value, isLiteral: true, insert: READ_ONLY, assign: () => [] };
}

/** With a space before each. */
export function assignmentsOf(variables: Readonly<Record<string, string>>): string {
  return Object.entries(variables)
    .map(([name, value]) => ` ${name}=${quote(value)}`)
    .join('');
}

/** The parts of a word without their double quotes, each with the quote that is open around its text. */
export function leavesOf(parts: readonly WordPart[], open = ''): (readonly [WordPart, string])[] {
  return parts.flatMap((part) =>
    part.type === 'DoubleQuoted' ? leavesOf(part.parts, '"') : [[part, open] as const],
  );
}

/** @param script inserts into the script that has the word. @param lengthOf the length of the value of a part. */
export function insertInto(
  parts: readonly WordPart[],
  script: Insert,
  lengthOf: (part: WordPart) => number,
): Insert {
  const leaves = leavesOf(parts).map(([part, open]) => ({ part, open, length: lengthOf(part) }));
  return (offset, text) => {
    let rest = offset;
    for (const { part, open, length } of leaves) {
      const at = (position: number, mark = open): Edit[] => script(position, mark + quote(text) + mark);
      if (rest === 0 || rest === length) return at(rest === 0 ? part.pos : part.end);
      if (rest < length && part.type === 'SingleQuoted') return at(part.pos + 1 + rest, "'");
      if (rest < length)
        return part.type === 'Literal' ? at(part.pos + writtenLength(part.text, rest, open)) : [];
      rest -= length;
    }
    return [];
  };
}

/** How long the first `count` characters of a literal are with their backslashes. */
function writtenLength(text: string, count: number, open: string): number {
  const characters = text.match(open === '' ? /(?:\\\n)*\\?./gs : /(?:\\\n)*(?:\\["$`\\]|.)/gs) ?? [];
  return characters.slice(0, count).join('').length;
}

/** An edit within a loop is found in each round, and is applied once. */
export function withEdits(args: readonly string[], edits: readonly Edit[]): string[] {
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

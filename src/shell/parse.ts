/** Turns the text of a script into a syntax tree, and the arguments of a shell into its options and its script. */
import type { ParsedScript, Word } from 'unbash';
import { parseBash } from './bash-parser.js';

/** Matches a script that is one program with plain arguments, like most scripts in package.json. */
const PLAIN_WORDS = /^(?!coproc )[\w@./-]+( [\w@%+:,./= -]*)?$/;
/** Matches the shell built-ins whose arguments are assignments. */
export const DECLARATION_BUILTINS = /^(export|local|readonly|declare|typeset)( |$)/;

export function parseScript(text: string): ParsedScript {
  if (!PLAIN_WORDS.test(text) || DECLARATION_BUILTINS.test(text)) return parseBash(text);
  // The tree of a plain command is built here, because loading the parser would add 10 ms to the spawn.
  const [name, ...args] = [...text.matchAll(/\S+/g)].map(
    ({ 0: value, index: pos }): Word => ({ type: 'Word', text: value, value, pos, end: pos + value.length }),
  );
  const span = { pos: 0, end: text.length };
  const command = { type: 'Command', ...span, name, prefix: [], suffix: args, args, redirects: [] } as const;
  return {
    type: 'Script',
    ...span,
    shebang: undefined,
    commands: [{ type: 'Statement', ...span, command, background: false }],
  };
}

/**
 * Returns the leading flags in a shell's arguments, and whether an inline script (-c) follows instead of a
 * file.
 */
export function parseShellFlags(args: readonly string[]): {
  readonly flags: readonly string[];
  readonly isInline: boolean;
} {
  const end = args.findIndex((arg, at) => !arg.startsWith('-') && !/^-\w*o$/.test(args[at - 1] ?? ''));
  const flags = end < 0 ? args : args.slice(0, end);
  return { flags, isInline: flags.some((flag) => /^-\w*c/.test(flag)) };
}

/** The words of each program in a command of cmd.exe, which has only double quotes. */
export function splitWindowsCommand(text: string): {
  readonly commands: string[][];
  readonly hasPipe: boolean;
} {
  const tokens: string[] = text.match(/\d?>&\d|&&|\|\||[&|()\n]|(?:"[^"]*"|\^.|[^\s&|()"])+/g) ?? [];
  const commands: string[][] = [[]];
  for (const token of tokens)
    if (/^[&|()\n]/.test(token)) commands.push([]);
    else commands.at(-1)?.push(token.replace(/^@|\^*"|\^+(.)/g, '$1'));
  return { commands: commands.filter(({ length }) => length > 0), hasPipe: tokens.includes('|') };
}

/** A step is one call of a program in a command line or a script. */
import { type CommandLineEdit, type ExpandedWord, readOnlyWord } from './edits.js';

/** A placeholder character for text that is known only when the script runs. */
export const UNKNOWN_TEXT = '\uffff';

/**
 * Where a program call was found, from the most to the least direct:
 * - `command`: on the command line, or in the script that it passes to a shell.
 * - `inner`: in a nested script that a command runs at once.
 * - `indirect`: in a script file, or in a script that a package manager runs.
 * - `guess`: in text that may not run, such as a recipe in a Makefile.
 */
export const CALL_ORIGINS = ['command', 'inner', 'indirect', 'guess'] as const;

/** The properties that a command inherits from the enclosing script. */
export interface ScriptContext {
  readonly origin: (typeof CALL_ORIGINS)[number];
  /** The script file that contains the command, if any. */
  readonly file?: string | undefined;
  /**
   * Whether the command may not run: it is in a branch of a script file, or in a function with no known
   * caller.
   */
  readonly isConditional?: boolean;
  readonly isInPipeline?: boolean;
  readonly isInBackground?: boolean;
  /** Whether the command runs in a substitution such as `$(…)`. */
  readonly isSubstituted?: boolean;
}

/** A NAME=value assignment. The inherited properties describe only its value. */
export interface Assignment extends ExpandedWord {
  readonly name: string;
}

export interface UnwrappedCall {
  /** The program and its arguments. The list is empty if the command only assigns variables. */
  readonly fields: readonly ExpandedWord[];
  /** The variable assignments before the program, and those in the arguments of `env` and `export`. */
  readonly assignments: readonly Assignment[];
  /** The names of the wrapper commands before the program, such as `nohup` and `timeout`. */
  readonly prefixes: readonly string[];
  /** The variables that `env -u` or `env -i` removes. `end` is the last word of those flags. */
  readonly removal?: { readonly names: 'all' | readonly string[]; readonly end: ExpandedWord } | undefined;
}

export interface ProgramCall extends UnwrappedCall, ScriptContext {
  /** The program and its arguments as expanded strings. */
  readonly words: readonly string[];
  /** The name of the program, without its folder. */
  readonly name: string;
  readonly folder: string;
  /**
   * The command's PATH, or undefined after `env -i`. Under sudo or a login shell, a system folder comes
   * first.
   */
  readonly path: string | undefined;
  /** Whether the command runs a nested script, as `sh -c` does, whose steps follow it in the list. */
  hasInner: boolean;
  /** The commands in all scripts that this command runs, as far as those scripts have been read. */
  descendants: readonly ProgramCall[];
  /** Returns the edits that put NAME=value assignments before the command. */
  assignBefore(variables: Readonly<Record<string, string>>): CommandLineEdit[];
  /** Returns the edits that export variables after the command has run. */
  exportAfter(variables: Readonly<Record<string, string>>): CommandLineEdit[];
}

/** Matches the wrapper commands that run another command, which follows their own flags and numbers. */
const PREFIX = /^(exec|env|nohup|nice|ionice|stdbuf|taskset|setsid|time|timeout)$/;
const OPTION = /^(-|[\d.]+[smh]?$)/;

export const SHELL_NAME = /^(sh|bash|dash|zsh|ash|ksh)$/;

export function nameOfProgram(path: string): string {
  return path.replace(/^.*[\\/]|\.(exe|cmd)$/gi, '').toLowerCase();
}

/** Reads an argument of the form NAME=value. */
export function parseAssignment(field: ExpandedWord): Assignment[] {
  const [start, name = ''] = /^(\w+)=/.exec(field.value) ?? [];
  if (start === undefined) return [];
  const [value, text] = [field.value.slice(start.length), field.text.replace(start, '')];
  return [
    { ...field, name, value, text, insert: (offset, added) => field.insert(start.length + offset, added) },
  ];
}

/** Separates a program and its arguments from leading wrapper commands such as `env` and `nohup`. */
export function unwrapProgramCall(
  given: readonly ExpandedWord[],
  before: readonly Assignment[],
): UnwrappedCall {
  const [fields, assignments, prefixes] = [[...given], [...before], [] as string[]];
  const next = (): string => fields[0]?.value ?? '';
  let removal: UnwrappedCall['removal'];
  while (PREFIX.test(nameOfProgram(next()))) {
    const prefix = fields.shift() as ExpandedWord;
    const name = nameOfProgram(prefix.value);
    let end = prefix;
    let names: 'all' | string[] = [];
    while (OPTION.test(next())) {
      end = fields.shift() as ExpandedWord;
      const flag = end.value;
      if (/^(-[aus]|--unset|--signal)$/.test(flag)) end = fields.shift() ?? end;
      if (/^(-i?|--ignore-environment)$/.test(flag)) names = 'all';
      else if (/^--?u/.test(flag) && names !== 'all') names.push(end.value.replace(/^(-u|--unset=)/, ''));
    }
    if (name === 'env' && names.length > 0) removal = { names, end };
    // An unknown word before the program is a list of variables, as in `env $(cat .env) node`.
    while (/^\w+=/.test(next()) || (next() === UNKNOWN_TEXT && fields.length > 1 && name !== 'exec'))
      assignments.push(...parseAssignment(fields.shift() as ExpandedWord));
    if (fields.length === 0 && name !== 'exec')
      return { fields: [readOnlyWord(name)], assignments, prefixes, removal };
    prefixes.push(name);
  }
  return { fields, assignments, prefixes, removal };
}

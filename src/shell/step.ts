/** One call of a program in a command line or a script. */
import { type Edit, type Field, fixedField } from './edits.js';

/** In a value, it stands for text that is known only when the script runs. */
export const UNKNOWN = '\uffff';

/**
 * From near to far: the `command` line or the script that it gives to a shell; an `inner` script that a step runs at once; an
 * `indirect` one in a file or behind a package manager; and a `guess`, such as a recipe in a Makefile.
 */
export const ORIGINS = ['command', 'inner', 'indirect', 'guess'] as const;

/** What a step has from the script around it. */
export interface Setting {
  readonly origin: (typeof ORIGINS)[number];
  /** The file in which it is written. */
  readonly file?: string | undefined;
  /** It is in a branch of a script file, or in a function that nothing is seen to call. */
  readonly isConditional?: boolean;
  readonly isInPipeline?: boolean;
  readonly isInBackground?: boolean;
  /** Its output becomes a word of another step. */
  readonly isSubstituted?: boolean;
}

/** Its field has the value, without the name. */
export interface Assignment extends Field {
  readonly name: string;
}

export interface Call {
  /** The program and its arguments. It is empty if the step only assigns variables. */
  readonly fields: readonly Field[];
  /** Those before the program, and the arguments of `env` and `export`. */
  readonly assignments: readonly Assignment[];
  /** Programs such as `nohup` and `timeout`, which run the rest. */
  readonly prefixes: readonly string[];
  /** The variables that `env` removes, and the last of its flags. */
  readonly removal?: { readonly names: 'all' | readonly string[]; readonly end: Field } | undefined;
}

export interface Step extends Call, Setting {
  /** The values of the fields. */
  readonly words: readonly string[];
  /** That of the program, without its folder. */
  readonly name: string;
  readonly folder: string;
  /** Its PATH; undefined after `env -i`. Behind sudo and in a login shell, a folder of the system comes first. */
  readonly path: string | undefined;
  /** The steps of its inner script follow it. */
  hasInner: boolean;
  /** The steps of all scripts that it runs, as far as they have been read. */
  descendants: readonly Step[];
  /** Gives the program further variables. */
  assignBefore(variables: Readonly<Record<string, string>>): Edit[];
  /** Exports variables when it has run. */
  exportAfter(variables: Readonly<Record<string, string>>): Edit[];
}

/** They run the words that follow, after their own flags and numbers. */
const PREFIX = /^(exec|env|nohup|nice|ionice|stdbuf|taskset|setsid|time|timeout)$/;
const OPTION = /^(-|[\d.]+[smh]?$)/;

export function nameOfProgram(path: string): string {
  return path.replace(/^.*[\\/]|\.(exe|cmd)$/gi, '').toLowerCase();
}

/** Reads an argument of the form NAME=value. */
export function assignmentIn(field: Field): Assignment[] {
  const [start, name = ''] = /^(\w+)=/.exec(field.value) ?? [];
  if (start === undefined) return [];
  const [value, text] = [field.value.slice(start.length), field.text.replace(start, '')];
  return [
    { ...field, name, value, text, insert: (offset, added) => field.insert(start.length + offset, added) },
  ];
}

/** Finds the program behind its prefixes. */
export function callOf(given: readonly Field[], before: readonly Assignment[]): Call {
  const [fields, assignments, prefixes] = [[...given], [...before], [] as string[]];
  const next = (): string => fields[0]?.value ?? '';
  let removal: Call['removal'];
  while (PREFIX.test(nameOfProgram(next()))) {
    const prefix = fields.shift() as Field;
    const name = nameOfProgram(prefix.value);
    let end = prefix;
    let names: 'all' | string[] = [];
    while (OPTION.test(next())) {
      end = fields.shift() as Field;
      const flag = end.value;
      if (/^(-[aus]|--unset|--signal)$/.test(flag)) end = fields.shift() ?? end;
      if (/^(-i?|--ignore-environment)$/.test(flag)) names = 'all';
      else if (/^--?u/.test(flag) && names !== 'all') names.push(end.value.replace(/^(-u|--unset=)/, ''));
    }
    if (name === 'env' && names.length > 0) removal = { names, end };
    // An unknown word before the program is a list of variables, as in `env $(cat .env) node`.
    while (/^\w+=/.test(next()) || (next() === UNKNOWN && fields.length > 1 && name !== 'exec'))
      assignments.push(...assignmentIn(fields.shift() as Field));
    if (fields.length === 0 && name !== 'exec')
      return { fields: [fixedField(name)], assignments, prefixes, removal };
    prefixes.push(name);
  }
  return { fields, assignments, prefixes, removal };
}

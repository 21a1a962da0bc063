/** Reads the scripts that a command runs: shell scripts, scripts of package.json, and Makefiles. */
import { isAbsolute, relative, resolve } from 'node:path';
import { fileNamesIn } from '../../server/io/glob-files.js';
import type { ExpandedWord } from '../../shell/edits.js';
import { scriptOfMakefile } from '../../shell/makefile.js';
import type { Script } from '../../shell/predict.js';
import type { ProgramCall } from '../../shell/program-call.js';
import { quote } from '../../shell/quote.js';
import { toolKindOf } from './known-tools.js';
import {
  NODE_PROGRAM_NAME,
  nameOfRunScript,
  readFileStart,
  SHEBANG_DROPPING_NODE_OPTIONS,
} from './program-paths.js';

const MAX_SCRIPT_BYTES = 65_536;
const MAX_PACKAGE_BYTES = 1 << 20;
const MAKEFILES = ['GNUmakefile', 'makefile', 'Makefile'];
/**
 * Matches the words that make a script relevant to redirects. Other scripts are not worth loading the parser.
 */
const OF_INTEREST = /redis|valkey|keydb|dragonfly|NODE_OPTIONS|\benv +-|\.(sh|env)\b|\b(p?npm|yarn|-run) /i;
/**
 * Whether to parse even the scripts that have nothing to do with Redis. On systems other than Linux,
 * `redis-test-cluster run` needs their text to find out whether they start background programs.
 */
const READS_ALL = process.platform !== 'linux';

/**
 * Returns the scripts that a command runs.
 * @param given the script file, if the command passes one to a shell.
 * @param root the child's working directory, to which file names in messages are relative.
 * @param isComplete whether to return every script, including the `pre` and `post` scripts of package.json.
 */
export function scriptsRunBy(
  step: ProgramCall,
  given: ExpandedWord | undefined,
  root: string,
  isComplete: boolean,
): Script[] {
  const { name, folder } = step;
  const [program, ...args] = step.fields;
  const read = (
    { value, isLiteral }: Pick<ExpandedWord, 'value' | 'isLiteral'>,
    origin: Script['origin'],
    from = folder,
  ): Script => {
    const path = resolve(from, value);
    const isAsWritten = isAbsolute(value) ? isLiteral : from === root;
    const file = isAsWritten ? value : `${isAbsolute(value) ? './' : ''}${relative(root, path)}`;
    return { text: readFileStart(path, MAX_SCRIPT_BYTES, 'utf8'), file, origin };
  };
  const find = (): Script[] => {
    if (given !== undefined) return [read(given, 'indirect')];
    if (NODE_PROGRAM_NAME.test(name) || /^(npm|pnpm|yarn)$/.test(name))
      return packageScriptsOf(step, isComplete);
    // A file that is printed in a command substitution may set variables, as in `env $(cat .env) node`.
    if (step.isSubstituted && /^(cat|e?grep|sed)$/.test(name))
      return args.slice(-1).map((one) => read(one, 'guess'));
    // The start script of a tool names programs that it almost never runs, such as xmessage in that of Chromium.
    if (isComplete && name !== 'make' && isInstalledTool(step, root)) return [];
    if (name !== 'make')
      return program && /[\\/]|\.(bat|cmd)$/i.test(program.value) ? executed(read(program, 'indirect')) : [];
    const after = (flag: RegExp): string[] =>
      step.words.filter((_, at) => flag.test(step.words[at - 1] ?? ''));
    const named = after(/^(-f|--file)$/);
    const folders = after(/^(-C|--directory)$/);
    const goals = step.words
      .slice(1)
      .filter((word) => !/^-|=|^\d+$/.test(word) && ![...named, ...folders].includes(word));
    const from = resolve(folder, ...folders);
    return (named.length > 0 ? named : makefilesIn(from))
      .map((value) => read({ value, isLiteral: true }, 'guess', from))
      .map((one) => ({ ...one, text: scriptOfMakefile(one.text, goals) }));
  };
  return find().filter(
    ({ text, origin }) =>
      text !== '' &&
      (READS_ALL || isComplete || name === 'make' || origin === 'inner' || OF_INTEREST.test(text)),
  );
}

/** Whether a step runs a known tool, and not a script of the project with such a name, as scripts/test has. */
function isInstalledTool({ name, words: [program = ''] }: ProgramCall, root: string): boolean {
  if ((toolKindOf(name) ?? 'shell') === 'shell') return false;
  return /(^|[\\/])node_modules[\\/]/.test(program) || (isAbsolute(program) && !program.startsWith(root));
}

/**
 * Returns the Makefiles in a folder. It lists the folder, because on macOS and Windows `makefile` and
 * `Makefile` would open the same file.
 */
function makefilesIn(folder: string): string[] {
  const names = fileNamesIn(folder);
  return MAKEFILES.filter((name) => names.includes(name));
}

/**
 * Treats an executed file as a shell script, unless it is binary or its shebang names another interpreter.
 */
function executed(script: Script): Script[] {
  const { text, file = '' } = script;
  const [, line] = /^#!(.*)/.exec(text) ?? [];
  if (SHEBANG_DROPPING_NODE_OPTIONS.test(text)) return [{ ...script, text: line as string, origin: 'guess' }];
  const isScript = line === undefined ? !text.includes('\0') : /sh\b/.test(line);
  return isScript ? [{ ...script, isCmd: /\.(bat|cmd)$/i.test(file) }] : [];
}

function packageScriptsOf(step: ProgramCall, hasHooks: boolean): Script[] {
  const args = step.words.slice(1);
  const isNode = NODE_PROGRAM_NAME.test(step.name);
  const name = isNode ? nameOfRunScript(step) : args.find((word) => !/^(-|run(-script)?$)/.test(word));
  const more = args.includes('--') ? args.slice(args.indexOf('--') + 1) : [];
  if (!name) return [];
  try {
    // Trimming also removes a byte order mark, which npm allows.
    const { scripts } = JSON.parse(
      readFileStart(resolve(step.folder, 'package.json'), MAX_PACKAGE_BYTES, 'utf8').trimStart(),
    );
    return (hasHooks && !isNode ? [`pre${name}`, name, `post${name}`] : [name])
      .filter((one) => typeof scripts[one] === 'string')
      .map((one) => ({
        text: [scripts[one], ...(one === name ? more : []).map(quote)].join(' '),
        origin: isNode ? 'inner' : 'indirect',
      }));
  } catch {
    return [];
  }
}

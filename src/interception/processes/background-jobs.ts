/**
 * Makes a shell report each job that it starts with `&`, and the job's exit code. Nothing else shows a job in another
 * language that fails at once: it is gone before the process table is read, and its shell forgets the exit code.
 */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import type { Command, Statement, SyntaxNode } from 'unbash';
import { childrenOf } from '../../shell/bash-parser.js';
import { flattenQuotedParts, readOnlyWord } from '../../shell/edits.js';
import { wordPartsOf } from '../../shell/expand.js';
import { parseScript, parseShellFlags } from '../../shell/parse.js';
import { nameOfProgram, SHELL_NAME, unwrapProgramCall } from '../../shell/program-call.js';
import { quote } from '../../shell/quote.js';
import { readFileStart } from './program-paths.js';
import type { SpawnOptions } from './spawn-plan.js';

const MAX_SCRIPT_BYTES = 65_536;
/** How deep scripts that run other scripts are followed. */
const MAX_DEPTH = 4;
/** A subshell stands between a script and its job, and passes on only SIGTERM. */
const OTHER_SIGNAL = /\bkill +-(?!(?:0|15|(?:s +)?(?:SIG)?TERM)\b)/;

/** A line of the journal, which a shell has written. */
export interface JobReport {
  readonly kind: 'job';
  /** The job as it is written in the script. */
  readonly name: string;
  /** The exit code of a pipeline is that of its last program, so 0 does not show that the first has succeeded. */
  readonly isPipeline: boolean;
  /** Null at its start. */
  readonly code: number | null;
}

interface Context {
  /** The path of the journal. Edited copies of script files are put beside it. */
  readonly journal: string;
  /** Null once a script has changed it. */
  folder: string | null;
  readonly depth: number;
}

/** Replaces the text from `pos` to `end`. */
type Edit = readonly [pos: number, end: number, text: string];

export function withJobReports(options: SpawnOptions, journal: string): SpawnOptions {
  const argv = [options.file, ...options.args.slice(1)].map(String);
  const change = changeOf(argv, { journal, folder: options.cwd ?? '', depth: 0 });
  if (change === null) return options;
  const args = argv.toSpliced(change.at, 1, ...change.words);
  return { ...options, file: args[0] as string, args };
}

/** The words that replace the one with the script, if a command line runs a script that starts a job. */
function changeOf(argv: readonly string[], outer: Context): { at: number; words: string[] } | null {
  if (outer.depth >= MAX_DEPTH) return null;
  const context = { ...outer, depth: outer.depth + 1 };
  const start = argv.length - unwrapProgramCall(argv.map(readOnlyWord), []).fields.length;
  const [program = '', ...args] = argv.slice(start);
  if (!SHELL_NAME.test(nameOfProgram(program))) {
    const text = program.includes('/') ? readScript(program, context) : '';
    const interpreter = /^#!(.*)/.exec(text)?.[1]?.trim().split(/\s+/) ?? [];
    if (!interpreter.some((word) => SHELL_NAME.test(nameOfProgram(word)))) return null;
    const words = sourceCopy(program, text, context);
    return words && { at: start, words: [...interpreter, ...words] };
  }
  const { flags, isInline } = parseShellFlags(args);
  const [at, given = ''] = [start + 1 + flags.length, args[flags.length]];
  if (isInline) {
    const text = editScript(given, context);
    return text === given ? null : { at, words: [text] };
  }
  const words = flags.includes('--') ? null : sourceCopy(given, readScript(given, context), context);
  return words && { at, words };
}

/** Empty unless the whole file can be read as text. */
function readScript(path: string, { folder }: Context): string {
  if (folder === null && !isAbsolute(path)) return '';
  const text = readFileStart(resolve(folder ?? '', path), MAX_SCRIPT_BYTES, 'utf8');
  return Buffer.byteLength(text) >= MAX_SCRIPT_BYTES || /[\0\ufffd]/.test(text) ? '' : text;
}

/** The arguments with which a shell runs an edited copy of a script file, under the name of the original. */
function sourceCopy(path: string, text: string, context: Context): string[] | null {
  const edited = editScript(text, context);
  if (edited === text) return null;
  const copy = join(mkdtempSync(join(dirname(context.journal), 'script-')), 'copy.sh');
  writeFileSync(copy, edited.replace(/\bBASH_SOURCE(\[0\])?/g, '0'));
  return ['-c', `. ${quote(copy)}`, path];
}

function editScript(text: string, context: Context): string {
  const script = parseScript(text);
  if (script.errors?.length || (text.includes('$!') && OTHER_SIGNAL.test(text))) return text;
  const editsIn = (node: SyntaxNode): Edit[] => {
    if (node.type === 'Command') return editsOfCommand(node, context);
    if (node.type === 'Word') return [];
    const inner = childrenOf(node).flatMap(editsIn);
    if (node.type !== 'Statement' || !node.background) return inner;
    const [before, after] = wrapperOf(node, text, context.journal);
    const end = text.indexOf('&', node.command.end) + 1;
    return [[node.pos, node.pos, before], ...inner, [end, end, after]];
  };
  return editsIn(script).reduceRight(
    (all, [pos, end, added]) => all.slice(0, pos) + added + all.slice(end),
    text,
  );
}

function editsOfCommand({ name, args }: Command, context: Context): Edit[] {
  const words = [name ?? [], args].flat().filter((one) => one.type === 'Word');
  if (/^(cd|pushd)$/.test(name?.value ?? '')) context.folder = null;
  const values = words.map((word) =>
    flattenQuotedParts(wordPartsOf(word)).every(([part]) => 'value' in part) ? word.value : '',
  );
  const change = changeOf(values, context);
  const word = change && words[change.at];
  return word ? [[word.pos, word.end, change.words.map(quote).join(' ')]] : [];
}

/** The text before a job and after its `&`. It adds no line, so that the shell's messages keep their line numbers. */
function wrapperOf({ command }: Statement, text: string, journal: string): [string, string] {
  const last = command.type === 'AndOr' ? command.commands.at(-1) : command;
  const report: JobReport = {
    kind: 'job',
    name: text.slice(command.pos, command.end).replace(/\s+/g, ' '),
    isPipeline: last?.type === 'Pipeline' && last.commands.length > 1,
    code: null,
  };
  const start = quote(JSON.stringify(report).slice(0, -'null}'.length));
  const write = (code: string): string => `printf '%s%s}\\n' ${start} ${code} >>${quote(journal)}`;
  // A job that its own script stops has not failed.
  return [
    ` ( ${write('null')}; trap ${quote(write('$?'))} EXIT; `,
    ' trap "trap - EXIT; kill $!; wait $!" TERM; wait $! ) &',
  ];
}

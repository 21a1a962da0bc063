/**
 * Runs the commands of a container: its start script, its health check and exec(). They are interpreted, because a real shell would
 * act on the files of this machine. Texts have one character for each byte.
 */

import { posix } from 'node:path';
import type {
  AndOr,
  Command,
  For,
  Pipeline,
  Redirection,
  SyntaxNode,
  TestExpression,
  While,
  Word,
} from 'unbash';
import { describeValue } from '../base/arguments.js';
import {
  type Expansion,
  type ExpansionScope,
  expandHereDoc,
  expandWithoutSplitting,
  expandWord,
  shellPatternToRegExp,
  wordPartsOf,
} from './expand.js';
import { parseScript, parseShellFlags } from './parse.js';
import {
  checkSupportedSyntax,
  commandWordsOf,
  isNegated,
  redirectionOperatorOf,
  unsupportedSyntaxError,
} from './supported-syntax.js';
import {
  type ContainerFiles,
  EMULATED_TOOLS,
  type EmulatedProgram,
  type StdioStreams,
  writeFileOrReport,
} from './tools.js';
import { UnsupportedContainer } from './unsupported.js';

const SHELLS = /^(sh|bash|ash|dash)$/;
/** Matches the commands that only run the rest of their arguments as another command. */
const PREFIXES = /^(exec|env|tini|docker-entrypoint\.sh|--)$/;
const SERVER = /-(server|sentinel)$/;
const BUILT_IN = /^(break|cd|continue|exit|export|return|set|shift|unset)$/;
/** Matches a word that looks like a file glob. Key patterns such as `~*` or `user:*` are left as they are. */
const FILE_PATTERN = /^(\.{0,2}\/[\w./-]*\*|[\w./-]*\*\.\w)[\w./*-]*$/;
/** The maximum nesting of scripts and function calls. */
const MAX_DEPTH = 8;
/**
 * The limit on the loop iterations of one script. No time passes in a loop, so a polling loop might never
 * end.
 */
const MAX_ITERATIONS = 1000;
/** Maps the letters of the supported `set` options to their long names. */
const OPTIONS: Readonly<Record<string, string>> = { a: 'allexport', e: 'errexit', u: 'nounset' };
/** Matches the variables that Docker, the shell or the image always sets, so that `set -u` accepts them. */
const ALWAYS_SET = /^(0|HOME|HOSTNAME|PATH|PWD|RANDOM|(REDIS|VALKEY)_VERSION)$/;

/** Thrown to implement the shell's `exit`, `return`, `break` and `continue`. */
class Jump {
  readonly kind: string;
  readonly code: number;

  constructor(kind: string, code: number) {
    this.kind = kind;
    this.code = code;
  }
}

/** The streams of a command. With `isTested`, its exit code is a condition, so `set -e` does not apply. */
type Context = StdioStreams & { readonly isTested?: boolean };

export class Shell {
  readonly files: ContainerFiles;
  folder: string;
  readonly #programs: Readonly<Record<string, EmulatedProgram>>;
  #variables: Map<string, string>;
  #exported: Set<string>;
  #args: readonly string[];
  #functions = new Map<string, SyntaxNode>();
  #depth: number;
  #status = 0;
  #iterations = 0;
  /** The exit code of the last `$(…)` in the current command. */
  #substituted = 0;
  readonly #isBash: boolean;
  #options = new Set<string>();

  /** @param programs the programs that scripts can run besides the standard tools, keyed by name. */
  constructor(
    files: ContainerFiles,
    variables: Iterable<readonly [string, string]>,
    folder: string,
    programs: Readonly<Record<string, EmulatedProgram>>,
    {
      args = [],
      depth = 0,
      isBash = false,
    }: { readonly args?: readonly string[]; readonly depth?: number; readonly isBash?: boolean } = {},
  ) {
    this.#args = args;
    this.#isBash = isBash;
    this.#depth = depth;
    this.files = files;
    this.#variables = new Map(variables);
    this.#exported = new Set(this.#variables.keys());
    this.folder = folder;
    this.#programs = { ...EMULATED_TOOLS, ...programs };
  }

  /** The exported variables, which form the environment of the programs that this shell runs. */
  get variables(): Map<string, string> {
    return new Map([...this.#variables].filter(([name]) => this.#exported.has(name)));
  }

  pathOf(path: string): string {
    return posix.resolve(this.folder, path);
  }

  /** Checks a script without running it. @throws UnsupportedContainer */
  assertCanRun(script: string): void {
    const nodes = checkSupportedSyntax(parse(script));
    const functions = nodes.flatMap((node) => (node.type === 'Function' ? node.name.value : []));
    for (const node of nodes.filter((one) => one.type === 'Command')) {
      const program =
        commandWordsOf(node).find(({ value }) => !/^\w+=/.test(value) && !PREFIXES.test(value))?.value ?? ':';
      const name = posix.basename(program);
      const isKnown =
        Object.hasOwn(this.#programs, name) ||
        SHELLS.test(name) ||
        BUILT_IN.test(name) ||
        functions.includes(name);
      if (!isKnown && this.files.read(this.pathOf(program)) === null) throw lacksProgram(program);
    }
  }

  /**
   * Runs a program and returns its exit code. It throws UnsupportedContainer for an unknown program or
   * syntax.
   */
  async run([program = ':', ...args]: readonly string[], streams: StdioStreams): Promise<number> {
    const name = posix.basename(program);
    const own = this.files.read(this.pathOf(program));
    if (own !== null && program.includes('/')) {
      const [, shell = 'sh', flag = '--'] = /^#!.*\b(bash|sh)\b[ \t]*(-\w+)?/.exec(own) ?? [];
      return await this.run([shell, flag, program, ...args], streams);
    }
    if (Object.hasOwn(this.#programs, name))
      return await (this.#programs[name] as EmulatedProgram)(args, streams, this);
    if (PREFIXES.test(name))
      return await this.run(args, name === 'exec' ? { ...streams, isFollowed: false } : streams);
    if (!SHELLS.test(name)) throw lacksProgram(program);
    const { flags, isInline } = parseShellFlags(args);
    const [first = '', ...rest] = args.slice(flags.length);
    const script = isInline ? first : this.files.read(this.pathOf(first));
    if (script === null) throw lacksProgram(first || program);
    const shell = new Shell(this.files, this.variables, this.folder, this.#programs, {
      args: rest.slice(Number(isInline)),
      depth: this.#deeper(),
      isBash: name === 'bash',
    });
    shell.#set(flags);
    const tree = parse(script);
    checkSupportedSyntax(tree);
    return await shell.#inSubshell(() => shell.#runNode(tree, { ...streams, isTested: false }));
  }

  #deeper(): number {
    if (this.#depth >= MAX_DEPTH)
      throw new UnsupportedContainer('its shell scripts start each other without end');
    return this.#depth + 1;
  }

  /**
   * Applies the options of `set`, and returns the new positional parameters, or null if they are unchanged.
   */
  #set(args: readonly string[]): readonly string[] | null {
    for (const [index, arg] of args.entries()) {
      if (arg === '--') return args.slice(index + 1);
      if (!/^[-+]/.test(arg) && !/^[-+]\w*o$/.test(args[index - 1] ?? '')) return args.slice(index);
      for (const letter of /^[-+]\w+$/.test(arg) ? arg.slice(1) : '') {
        const option = letter === 'o' ? args[index + 1] : OPTIONS[letter];
        if (option !== undefined) this.#options[arg.startsWith('-') ? 'add' : 'delete'](option);
      }
    }
    return null;
  }

  async #runNode(node: SyntaxNode, context: Context): Promise<number> {
    this.#status = await this.#statusOf(node, context);
    const canFail =
      node.type === 'Pipeline' ? !isNegated(node) : /^(Command|Subshell|TestCommand)$/.test(node.type);
    if (canFail && this.#status !== 0 && this.#options.has('errexit') && !context.isTested)
      throw new Jump('exit', this.#status);
    return this.#status;
  }

  async #statusOf(node: SyntaxNode, context: Context): Promise<number> {
    switch (node.type) {
      case 'Script':
      case 'CompoundList':
        for (const one of node.commands)
          await this.#runNode(
            one.command,
            one === node.commands.at(-1) ? context : { ...context, isFollowed: true },
          );
        return node.commands.length === 0 ? 0 : this.#status;
      case 'Command':
        return await this.#runCommand(node, context);
      case 'AndOr':
        return await this.#runAndOr(node, context);
      case 'Pipeline':
        return await this.#runPipeline(node, context);
      case 'If':
        for (const branch of [node, ...node.elif])
          if (await this.#holds(branch.clause, context)) return await this.#runNode(branch.then, context);
        return node.else === undefined ? 0 : await this.#runNode(node.else, context);
      case 'Case': {
        const value = await this.#textOf(node.word, context);
        for (const { pattern, body } of node.items)
          for (const one of pattern)
            if (await this.#matches(value, one, context)) return await this.#runNode(body, context);
        return 0;
      }
      case 'For':
      case 'While':
        return await until('break', () => this.#runLoop(node, context));
      case 'Function':
        this.#functions.set(node.name.value, node.body);
        return 0;
      case 'BraceGroup':
        return await this.#runNode(node.body, context);
      case 'Subshell':
        return await this.#inSubshell(() => this.#runNode(node.body, context));
      case 'Redirected': {
        const streams = await this.#redirected(node.redirects, context);
        return streams === null ? 1 : await this.#runNode(node.command, streams);
      }
      case 'TestCommand':
        return Number(!(await this.#test(node.expression, context)));
      default:
        throw unsupportedSyntaxError(node.type.startsWith('Arithmetic') ? '((' : node.type.toLowerCase());
    }
  }

  async #holds(condition: SyntaxNode, context: Context): Promise<boolean> {
    return (await this.#runNode(condition, { ...context, isTested: true, isFollowed: true })) === 0;
  }

  async #runAndOr({ commands, operators }: AndOr, context: Context): Promise<number> {
    for (const [index, command] of commands.entries()) {
      if (operators[index - 1] === (this.#status === 0 ? '||' : '&&')) continue;
      await (index < operators.length ? this.#holds(command, context) : this.#runNode(command, context));
    }
    return this.#status;
  }

  async #runPipeline(node: Pipeline, context: Context): Promise<number> {
    let [{ stdin }, status] = [context, 0];
    for (const command of node.commands) {
      const piped: string[] = [];
      const output = command !== node.commands.at(-1) && {
        print: (text: string) => piped.push(text),
        isTty: false,
        isFollowed: true,
      };
      const run = (): Promise<number> =>
        this.#runNode(command, { ...context, stdin, ...output, ...(isNegated(node) && { isTested: true }) });
      const code = await (node.commands.length > 1 ? this.#inSubshell(run) : run());
      if (code !== 0 || !this.#options.has('pipefail')) status = code;
      stdin = piped.join('');
    }
    return isNegated(node) ? Number(status === 0) : status;
  }

  /**
   * Calls `run` as in a subshell: its changes to the shell's state are undone, and `exit` ends only `run`.
   */
  async #inSubshell(run: () => Promise<number>): Promise<number> {
    const before = [
      new Map(this.#variables),
      new Set(this.#exported),
      new Set(this.#options),
      new Map(this.#functions),
      this.#args,
      this.folder,
      this.#status,
    ] as const;
    try {
      return await until('any', run);
    } finally {
      [
        this.#variables,
        this.#exported,
        this.#options,
        this.#functions,
        this.#args,
        this.folder,
        this.#status,
      ] = before;
    }
  }

  async #runLoop(node: For | While, context: Context): Promise<number> {
    let status = 0;
    const runIteration = async (): Promise<void> => {
      if (++this.#iterations > MAX_ITERATIONS)
        throw new UnsupportedContainer('its shell script has a loop that does not end');
      status = await until('continue', () => this.#runNode(node.body, context));
    };
    if (node.type === 'While')
      while ((await this.#holds(node.clause, context)) === (node.kind === 'while')) await runIteration();
    else {
      // A loop that starts servers is refused, because an emulated container could run only the first of
      // them.
      if (
        checkSupportedSyntax(node.body).some(
          (one) => one.type === 'Command' && SERVER.test(one.name?.value ?? ''),
        )
      )
        throw unsupportedSyntaxError('for');
      for (const value of node.wordlist === undefined
        ? this.#args
        : await this.#fieldsOf(node.wordlist, context)) {
        this.#variables.set(node.name.value, value);
        await runIteration();
      }
    }
    return status;
  }

  async #test(node: TestExpression, context: Context): Promise<boolean> {
    const text = (word: Word): Promise<string> => this.#textOf(word, context);
    switch (node.type) {
      case 'TestUnary':
        return (await this.run(['test', node.operator, await text(node.operand)], context)) === 0;
      case 'TestBinary':
        if (!/^[=!]?=$/.test(node.operator)) throw unsupportedSyntaxError(node.operator);
        return (await this.#matches(await text(node.left), node.right, context)) !== (node.operator === '!=');
      case 'TestNot':
        return (await this.#test(node.operand, context)) === (node.negations.length % 2 === 0);
      case 'TestGroup':
        return await this.#test(node.expression, context);
      case 'TestLogical':
        for (const one of node.operands)
          if ((await this.#test(one, context)) === (node.operator === '||')) return node.operator === '||';
        return node.operator === '&&';
    }
  }

  async #runCommand(node: Command, context: Context): Promise<number> {
    this.#substituted = 0;
    // Arguments are expanded before assignments take effect, so `A=1 echo $A` prints the old value.
    const [program, ...args] = await this.#fieldsOf(commandWordsOf(node), context);
    const streams = await this.#redirected(node.redirects, context);
    if (streams === null) return 1;
    const before = [new Map(this.#variables), new Set(this.#exported)] as const;
    for (const one of [...node.prefix, ...node.args]) {
      if (one.type !== 'Assignment') continue;
      if (one.value.type !== 'Word' || one.index !== undefined) throw unsupportedSyntaxError(one.text);
      const start = (one.append && this.#variables.get(one.name)) || '';
      this.#variables.set(one.name, start + (await this.#textOf(one.value, context)));
      if (program !== undefined || this.#options.has('allexport')) this.#exported.add(one.name);
    }
    if (program === undefined) return this.#substituted;
    if (BUILT_IN.test(program)) return this.#runBuiltIn(program, args, streams);
    const body = this.#functions.get(program);
    if (body !== undefined) return await this.#runFunction(body, args, streams);
    const code = await this.run([program, ...args], streams);
    // Assignments before a program apply only to it.
    [this.#variables, this.#exported] = before;
    return code;
  }

  async #runFunction(body: SyntaxNode, args: readonly string[], context: Context): Promise<number> {
    const before = [this.#args, this.#depth] as const;
    [this.#args, this.#depth] = [args, this.#deeper()];
    try {
      return await until('return', () => this.#runNode(body, context));
    } finally {
      [this.#args, this.#depth] = before;
    }
  }

  #runBuiltIn(program: string, args: readonly string[], streams: StdioStreams): number {
    const [first] = args;
    if (program === 'exit' || program === 'return')
      throw new Jump(program, Number(first ?? this.#status) % 256);
    if (program === 'break' || program === 'continue')
      throw first === undefined ? new Jump(program, 0) : unsupportedSyntaxError(`${program} ${first}`);
    if (program === 'cd') return this.#enter(first ?? '/', streams);
    if (program === 'set') this.#args = this.#set(args) ?? this.#args;
    if (program === 'shift') this.#args = this.#args.slice(Number(first ?? 1));
    if (program === 'unset') for (const name of args) this.#variables.delete(name);
    for (const [name = '', value] of program === 'export' ? args.map((arg) => arg.split(/=(.*)/s)) : []) {
      this.#exported.add(name);
      if (value !== undefined) this.#variables.set(name, value);
    }
    return 0;
  }

  #enter(folder: string, { printError }: StdioStreams): number {
    const isMissing = this.files.hasFolder?.(this.pathOf(folder)) === false;
    if (isMissing) printError(`sh: cd: can't cd to ${folder}\n`);
    else this.folder = this.pathOf(folder);
    return isMissing ? 2 : 0;
  }

  /** Returns the context with a command's I/O redirections applied, or null if a file cannot be opened. */
  async #redirected(redirections: readonly Redirection[], context: Context): Promise<Context | null> {
    const streams = { ...context };
    for (const one of redirections) {
      const text =
        one.type === 'HereDoc'
          ? await this.#expand((scope) => expandHereDoc(one, scope), context)
          : await this.#textOf(one.target as Word, context);
      if (!this.#redirect(streams, redirectionOperatorOf(one), text)) return null;
    }
    return streams;
  }

  /** Applies one I/O redirection to `streams`, and returns false if its file cannot be opened. */
  #redirect(streams: StdioStreams, operator: string, text: string): boolean {
    const path = this.pathOf(text);
    if (operator.startsWith('<')) {
      const input = operator === '<' ? this.files.read(path) : text;
      if (input === null) streams.printError(`sh: ${text}: No such file or directory\n`);
      streams.stdin = input ?? '';
      return input !== null;
    }
    const isFile = !operator.includes('>&') && path !== '/dev/null';
    const kept = (operator.endsWith('>>') && this.files.read(path)) || '';
    if (isFile && !writeFileOrReport('sh', text, kept, streams, this)) return false;
    const toFile = (more: string): void => {
      if (isFile) this.files.write(path, (this.files.read(path) ?? '') + more);
    };
    const print = operator.endsWith('&1')
      ? streams.print
      : operator.endsWith('&2')
        ? streams.printError
        : toFile;
    if (/^[2&]/.test(operator)) streams.printError = print;
    if (!operator.startsWith('2')) Object.assign(streams, { print, isTty: false });
    return true;
  }

  async #fieldsOf(words: readonly Word[], streams: StdioStreams): Promise<string[]> {
    const fields: string[] = [];
    for (const word of words) {
      if (FILE_PATTERN.test(word.text) && !/^ch(mod|own)$/.test(fields[0] ?? ''))
        throw unsupportedSyntaxError(word.text);
      fields.push(...(await this.#expand((scope) => expandWord(word, scope), streams)));
    }
    return fields;
  }

  #textOf(word: Word, streams: StdioStreams): Promise<string> {
    return this.#expand((scope) => expandWithoutSplitting(wordPartsOf(word), scope), streams);
  }

  async #matches(value: string, pattern: Word, streams: StdioStreams): Promise<boolean> {
    return (await this.#expand((scope) => shellPatternToRegExp(pattern, scope), streams)).test(value);
  }

  async #expand<Result>(
    begin: (scope: ExpansionScope) => Expansion<Result>,
    streams: StdioStreams,
  ): Promise<Result> {
    const expansion = begin({
      args: this.#args,
      hasBraces: this.#isBash,
      get: (name) => (name === '?' ? String(this.#status) : this.#variables.get(name)),
      set: (name, value) => this.#variables.set(name, value),
      missing: (name, isRequired) => {
        if (isRequired) throw new UnsupportedContainer(`its shell script needs the variable ${name}`);
        if (!this.#options.has('nounset') || ALWAYS_SET.test(name)) return '';
        streams.printError(`sh: ${name}: parameter not set\n`);
        throw new Jump('exit', this.#isBash ? 1 : 2);
      },
      unsupported({ text }) {
        throw unsupportedSyntaxError(text);
      },
    });
    let next = expansion.next('');
    while (!next.done) next = expansion.next(await this.#outputOf(next.value, streams));
    return next.value;
  }

  async #outputOf(script: SyntaxNode, streams: StdioStreams): Promise<string> {
    const output: string[] = [];
    checkSupportedSyntax(script);
    this.#substituted = await this.#inSubshell(() => {
      if (this.#isBash) this.#options.delete('errexit');
      return this.#runNode(script, {
        ...streams,
        print: (text) => output.push(text),
        isTty: false,
        isTested: false,
      });
    });
    return output.join('');
  }
}

/**
 * Calls `run` and returns its exit code. It catches a Jump of the given kind, such as `break` or `return`.
 */
async function until(kind: string, run: () => Promise<number>): Promise<number> {
  try {
    return await run();
  } catch (error) {
    if (error instanceof Jump && (kind === 'any' || kind === error.kind)) return error.code;
    throw error;
  }
}

function parse(script: string): SyntaxNode {
  return parseScript(script.replaceAll('\r\n', '\n'));
}

function lacksProgram(program: string): UnsupportedContainer {
  return new UnsupportedContainer(`it runs ${describeValue(program)}`);
}

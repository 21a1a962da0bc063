/**
 * Runs the commands of a container: its start script, its health check and exec(). They are interpreted, because a real shell would
 * act on the files of this machine. Texts have one character for each byte.
 */
import { posix } from 'node:path';
import { show } from '../../../base/arguments.js';
import { Lacking } from './lacking.js';
import { type Block, parseScript, type Step } from './shell-syntax.js';
import { type Files, type Program, type Streams, TOOLS, write } from './shell-tools.js';

const SHELLS = /^(sh|bash|ash|dash)$/;
/** They run the words that follow. */
const PREFIXES = /^(exec|env|tini|docker-entrypoint\.sh|--)$/;
const BUILT_IN = /^(cd|exit|export|set)$/;
const ASSIGNMENT = /^([A-Za-z_]\w*)=(.*)$/s;
const PART =
  /'[^']*'|"(?:\\.|\$\((?:"[^"]*"|[^()"])*\)|[^"\\])*"|\\.|\$\((?:'[^']*'|"[^"]*"|[^()'"])*\)|\$\{[^}]*\}|\$(?:\d|\w+|[@?#*$!])|./gs;
const QUOTED_PART = /\\["$\\`\n]|\$\((?:"[^"]*"|[^()"])*\)|\$\{[^}]*\}|\$(?:\d|\w+|[@?#*$!])|[^$\\`]+|./gs;
/** A pattern for files. Those for keys, such as `~*` or `user:*`, match no file and stay as they are. */
const FILE_PATTERN = /^(\.{0,2}\/[\w./-]*\*|[\w./-]*\*\.\w)[\w./*-]*$/;
/** Scripts that start scripts. */
const MAX_DEPTH = 8;
/** The rounds of all loops of one script. They pass no time, so a longer wait would never end. */
const MAX_ROUNDS = 1000;
/** The options of `set` that change a result, by their letters. */
const OPTIONS: Readonly<Record<string, string>> = { a: 'allexport', e: 'errexit', u: 'nounset' };
/** Docker, the shell or the image sets them. */
const ALWAYS_SET = /^(0|HOME|HOSTNAME|PATH|PWD|RANDOM|(REDIS|VALKEY)_VERSION)$/;

class Exit {
  readonly code: number;

  constructor(code: number) {
    this.code = code;
  }
}

export class Shell {
  readonly files: Files;
  folder: string;
  readonly #programs: Readonly<Record<string, Program>>;
  #variables: Map<string, string>;
  #exported: Set<string>;
  #args: readonly string[];
  readonly #depth: number;
  #status = 0;
  #rounds = 0;
  /** The exit code of the last `$(…)` in this step. */
  #substituted = 0;
  readonly #isBash: boolean;
  readonly #options = new Set<string>();

  /** @param programs by name, in addition to the usual tools. */
  constructor(
    files: Files,
    variables: Iterable<readonly [string, string]>,
    folder: string,
    programs: Readonly<Record<string, Program>>,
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
    this.#programs = { ...TOOLS, ...programs };
  }

  /** Those that its programs get. */
  get variables(): Map<string, string> {
    return new Map([...this.#variables].filter(([name]) => this.#exported.has(name)));
  }

  pathOf(path: string): string {
    return posix.resolve(this.folder, path);
  }

  /** Checks a script without running it. @throws Lacking */
  assertCanRun(script: string): void {
    const flat = (steps: readonly Step[]): Step[] =>
      steps.flatMap((step) =>
        step.block ? flat([...step.block.condition, ...step.block.body, ...step.block.otherwise]) : step,
      );
    for (const { words } of flat(parseScript(script))) {
      const program =
        words.find((word) => word !== '!' && !ASSIGNMENT.test(word) && !PREFIXES.test(word)) ?? ':';
      const name = posix.basename(program.replace(/['"]/g, ''));
      const isKnown = Object.hasOwn(this.#programs, name) || SHELLS.test(name) || BUILT_IN.test(name);
      if (!isKnown && this.files.read(this.pathOf(program)) === null) throw lacksProgram(program);
    }
  }

  /** @returns the exit code. @throws Lacking */
  async run([program = ':', ...args]: readonly string[], streams: Streams): Promise<number> {
    const name = posix.basename(program);
    const own = this.files.read(this.pathOf(program));
    if (own !== null && program.includes('/')) {
      const [, shell = 'sh', flag = '--'] = /^#!.*\b(bash|sh)\b[ \t]*(-\w+)?/.exec(own) ?? [];
      return await this.run([shell, flag, program, ...args], streams);
    }
    if (Object.hasOwn(this.#programs, name))
      return await (this.#programs[name] as Program)(args, streams, this);
    if (PREFIXES.test(name))
      return await this.run(args, name === 'exec' ? { ...streams, isFollowed: false } : streams);
    if (!SHELLS.test(name)) throw lacksProgram(program);
    const flags = args.filter((_, index) =>
      args.slice(0, index + 1).every((arg, at) => arg.startsWith('-') || /^-\w*o$/.test(args[at - 1] ?? '')),
    );
    const isBash = name === 'bash';
    const [first = '', ...rest] = args.slice(flags.length);
    if (flags.some((flag) => /^-\w*c/.test(flag)))
      return await this.#runScript(first, rest.slice(1), streams, flags, { isBash });
    const script = this.files.read(this.pathOf(first));
    if (script === null) throw lacksProgram(first || program);
    return await this.#runScript(script, rest, streams, flags, { isBash });
  }

  async #runScript(
    script: string,
    args: readonly string[],
    streams: Streams,
    flags: readonly string[],
    { isBash = this.#isBash, isSubshell = false },
  ): Promise<number> {
    if (this.#depth >= MAX_DEPTH) throw new Lacking('its shell scripts start each other without end');
    const shell = new Shell(this.files, this.variables, this.folder, this.#programs, {
      args,
      depth: this.#depth + 1,
      isBash,
    });
    if (isSubshell) shell.#variables = new Map(this.#variables);
    shell.#set(flags);
    try {
      return await shell.#runSteps(parseScript(script), streams);
    } catch (error) {
      if (error instanceof Exit) return error.code;
      throw error;
    }
  }

  /** @returns the words behind the options; null if the arguments of the script stay. */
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

  async #runSteps(steps: readonly Step[], streams: Streams, isCondition = false): Promise<number> {
    let [piped, isSkipped] = ['', false];
    for (const [index, step] of steps.entries()) {
      if (step.after !== '|') isSkipped = step.after === (this.#status === 0 ? '||' : '&&');
      if (isSkipped) continue;
      const next = steps[index + 1]?.after ?? ';';
      const stdin = step.after === '|' ? piped : streams.stdin;
      piped = '';
      const pipe = (text: string): void => {
        piped += text;
      };
      const output = next === '|' && { print: pipe, isTty: false };
      const isFollowed = streams.isFollowed === true || index < steps.length - 1;
      const run = (): Promise<number> => this.#runStep(step, { ...streams, stdin, isFollowed, ...output });
      const status = await (step.after === '|' || next === '|' ? this.#inSubshell(run) : run());
      const keepsFailure = step.after === '|' && status === 0 && this.#options.has('pipefail');
      if (!keepsFailure) this.#status = status;
      const isTested = isCondition || next !== ';' || step.words[0] === '!';
      if (this.#status !== 0 && this.#options.has('errexit') && !isTested) throw new Exit(this.#status);
    }
    return this.#status;
  }

  /** A part of a pipeline cannot change the variables or the folder of its script, or end it. */
  async #inSubshell(run: () => Promise<number>): Promise<number> {
    const before = [new Map(this.#variables), new Set(this.#exported), this.folder] as const;
    try {
      return await run();
    } catch (error) {
      if (error instanceof Exit) return error.code;
      throw error;
    } finally {
      [this.#variables, this.#exported, this.folder] = before;
    }
  }

  async #runBlock({ kind, condition, body, otherwise }: Block, streams: Streams): Promise<number> {
    const holds = async (): Promise<boolean> =>
      ((await this.#runSteps(condition, streams, true)) === 0) !== (kind === 'until');
    if (kind === 'if') {
      const steps = (await holds()) ? body : otherwise;
      return steps.length === 0 ? 0 : await this.#runSteps(steps, streams);
    }
    let status = 0;
    while (await holds()) {
      if (++this.#rounds > MAX_ROUNDS) throw new Lacking('its shell script has a loop that does not end');
      status = await this.#runSteps(body, streams);
    }
    return status;
  }

  async #runStep(step: Step, given: Streams): Promise<number> {
    const { words, redirections, block } = step;
    if (block !== undefined) return await this.#runBlock(block, given);
    if (words[0] === '!')
      return Number((await this.#runStep({ ...step, words: words.slice(1) }, given)) === 0);
    const streams = { ...given };
    this.#substituted = 0;
    for (const { operator, word } of redirections) {
      const text = (await this.#expand(word, given, false)).join('');
      if (!this.#redirect(streams, operator, text)) return 1;
    }
    const argv: string[] = [];
    const before = [new Map(this.#variables), new Set(this.#exported)] as const;
    const isExport = words[0] === 'export';
    const assignments: [name: string, value: string][] = [];
    for (const word of words.slice(isExport ? 1 : 0)) {
      const [, name, value = ''] = (argv.length === 0 && ASSIGNMENT.exec(word)) || [];
      if (name !== undefined) assignments.push([name, value]);
      else if (isExport) this.#exported.add(word);
      else if (FILE_PATTERN.test(word) && !/^ch(mod|own)$/.test(argv[0] ?? ''))
        throw new Lacking(`its shell script uses ${show(word)}`);
      else argv.push(...(await this.#expand(word, given, true)));
    }
    // The words of a program do not see the assignments before it.
    for (const [name, value] of assignments) {
      this.#variables.set(name, (await this.#expand(value, given, false)).join(''));
      if (isExport || argv.length > 0 || this.#options.has('allexport')) this.#exported.add(name);
    }
    const [program, first] = argv;
    if (program === 'exit') throw new Exit(Number(first ?? this.#status) % 256);
    if (program === 'cd') return this.#enter(first ?? '/', streams);
    if (program === 'set') this.#args = this.#set(argv.slice(1)) ?? this.#args;
    if (program === undefined) return isExport ? 0 : this.#substituted;
    if (BUILT_IN.test(program)) return 0;
    const code = await this.run(argv, streams);
    // Assignments before a program apply only to it.
    [this.#variables, this.#exported] = before;
    return code;
  }

  #enter(folder: string, { printError }: Streams): number {
    const isMissing = this.files.hasFolder?.(this.pathOf(folder)) === false;
    if (isMissing) printError(`sh: cd: can't cd to ${folder}\n`);
    else this.folder = this.pathOf(folder);
    return isMissing ? 2 : 0;
  }

  /** @returns false if a file cannot be opened. */
  #redirect(streams: Streams, operator: string, text: string): boolean {
    const path = this.pathOf(text);
    if (operator.startsWith('<')) {
      const input = operator === '<' ? this.files.read(path) : text;
      if (input === null) streams.printError(`sh: ${text}: No such file or directory\n`);
      streams.stdin = input ?? '';
      return input !== null;
    }
    const isFile = !operator.includes('>&') && path !== '/dev/null';
    const kept = (operator.endsWith('>>') && this.files.read(path)) || '';
    if (isFile && !write('sh', text, kept, streams, this)) return false;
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

  /** @param splits white space in a value that has no quotes around it separates words. */
  async #expand(word: string, streams: Streams, splits: boolean): Promise<string[]> {
    if (/^"\$(@|\{@\})"$/.test(word)) return splits ? [...this.#args] : [this.#args.join(' ')];
    const fields: (string | null)[] = [null];
    await this.#expandInto(fields, word, streams, splits);
    return fields.filter((field) => field !== null);
  }

  /** @param fields the last one is continued. It is null until a word has begun. */
  async #expandInto(
    fields: (string | null)[],
    word: string,
    streams: Streams,
    splits: boolean,
  ): Promise<void> {
    const add = (text: string): void => void fields.push((fields.pop() ?? '') + text);
    for (const [part] of word.matchAll(PART)) {
      if (part.startsWith("'")) add(part.slice(1, -1));
      else if (part.startsWith('\\')) add(part.slice(1).replace('\n', ''));
      else if (part.startsWith('"')) {
        add('');
        for (const [inner] of part.slice(1, -1).matchAll(QUOTED_PART))
          add(/^\\./s.test(inner) ? inner.slice(1).replace('\n', '') : await this.#valueOf(inner, streams));
      } else {
        const value = await this.#valueOf(part, streams, async (other) => {
          await this.#expandInto(fields, other, streams, splits);
          return '';
        });
        for (const [index, text] of (splits ? value.split(/[ \t\n]+/) : [value]).entries()) {
          if (index > 0) fields.push(null);
          if (text !== '') add(text);
        }
      }
    }
  }

  /** @param expand gets the default or the alternative of a variable, if that applies. */
  async #valueOf(
    part: string,
    streams: Streams,
    expand = async (word: string) => (await this.#expand(word, streams, false)).join(''),
  ): Promise<string> {
    if (part === '`') throw new Lacking("its shell script uses '`'");
    if (!part.startsWith('$') || part === '$') return part;
    if (part.startsWith('$(')) {
      let output = '';
      const print = (text: string): void => {
        output += text;
      };
      const flags = [...this.#options].flatMap((one) =>
        this.#isBash && one === 'errexit' ? [] : ['-o', one],
      );
      const inner = { ...streams, print, isTty: false };
      this.#substituted = await this.#runScript(part.slice(2, -1), this.#args, inner, flags, {
        isSubshell: true,
      });
      return output.replace(/\n+$/, '');
    }
    const [, name, colon, operator, other = ''] =
      /^(\w+|[@?#*])(?:(:?)([-+?])(.*))?$/s.exec(part.replace(/^\$\{(.*)\}$|^\$/s, '$1')) ?? [];
    if (name === undefined) throw new Lacking(`its shell script uses ${show(part)}`);
    const number = name === '#' ? this.#args.length : name === '?' ? this.#status : undefined;
    const special = /[@*]/.test(name) ? this.#args.join(' ') : number?.toString();
    const value = special ?? (/^\d/.test(name) ? this.#args[Number(name) - 1] : this.#variables.get(name));
    const isSet = value !== undefined && (colon !== ':' || value !== '');
    if (operator === '?' && !isSet) throw new Lacking(`its shell script needs the variable ${name}`);
    if (operator === undefined && !isSet && this.#options.has('nounset') && !ALWAYS_SET.test(name)) {
      streams.printError(`sh: ${name}: parameter not set\n`);
      throw new Exit(this.#isBash ? 1 : 2);
    }
    const usesOther = operator === (isSet ? '+' : '-');
    if (usesOther) return await expand(other);
    return operator === '+' ? '' : (value ?? '');
  }
}

function lacksProgram(program: string): Lacking {
  return new Lacking(`it runs ${show(program)}`);
}

/**
 * Predicts the program calls (steps) of a command line from its text. It reads every branch, and runs
 * nothing.
 */

import { dirname, resolve } from 'node:path';
import type { Assignment as AssignmentNode, Case, Command, SyntaxNode, Word, WordPart } from 'unbash';
import { ownValue, setOwnValue } from '../base/own-values.js';
import { childrenOf } from './bash-parser.js';
import {
  type ExpandedWord,
  flattenQuotedParts,
  formatAssignments,
  inserterFor,
  NO_INSERTION,
  readOnlyWord,
  type TextInserter,
  wordOfArgument,
} from './edits.js';
import {
  type Expansion,
  type ExpansionScope,
  expandNumberRange,
  expandWithoutSplitting,
  expandWord,
  shellPatternToRegExp,
  wordPartsOf,
} from './expand.js';
import { DECLARATION_BUILTINS, parseScript, parseShellFlags, splitWindowsCommand } from './parse.js';
import {
  type Assignment,
  CALL_ORIGINS,
  nameOfProgram,
  type ProgramCall,
  parseAssignment,
  type ScriptContext,
  SHELL_NAME,
  UNKNOWN_TEXT,
  unwrapProgramCall,
} from './program-call.js';
import { quote } from './quote.js';

type Variables = Record<string, string | undefined>;

/** A script that a command runs, but whose text is not on the command line. */
export interface Script extends Pick<ScriptContext, 'origin' | 'file'> {
  readonly text: string;
  readonly isCmd?: boolean;
}

export interface PredictionEnvironment {
  readonly variables: Readonly<Variables>;
  readonly folder: string;
  /**
   * Returns the scripts that a command runs. `file` is the script file, if the command passes one to a shell.
   */
  scriptsOf(step: ProgramCall, file: ExpandedWord | undefined): readonly Script[];
  /** Returns the output of a command substitution that makes these program calls, if it is known. */
  outputOf?(steps: readonly ProgramCall[]): string | undefined;
}

/** What a script can change in its shell. */
interface State {
  variables: Variables;
  folder: string;
  args: readonly string[];
}

interface Context {
  readonly state: State;
  readonly setting: ScriptContext;
  /** Creates the edits that insert text into the script that is being read. */
  readonly insert: TextInserter;
  readonly depth: number;
}

/** Matches the programs that do not run their arguments as a command, or not on this machine. */
const RUNS_NOTHING = /^(echo|printf|grep|sed|docker|podman|ssh|kubectl|node)$/;
/** The maximum nesting of scripts and function calls that the prediction follows. */
const MAX_DEPTH = 6;
/**
 * After this many syntax nodes, loop bodies are read only once, and scripts and functions are not entered.
 */
const MAX_NODES = 5000;
/**
 * The length at which a variable's value counts as unknown, because a loop can double it in each iteration.
 */
const MAX_VALUE = 32_768;

/**
 * Returns the program calls that a command line may make.
 * @param argv the program and its arguments. The `arg` of each edit is an index into this array.
 */
export function predictProgramCalls(
  argv: readonly string[],
  environment: PredictionEnvironment,
): ProgramCall[] {
  return new Prediction(environment).read(argv);
}

class Prediction {
  readonly #steps: ProgramCall[] = [];
  readonly #environment: PredictionEnvironment;
  readonly #functions = new Map<
    string,
    { readonly body: SyntaxNode; readonly context: Context; isCalled: boolean }
  >();
  /** The output of each command substitution when it was last read. */
  readonly #outputs = new Map<SyntaxNode, string>();
  #nodes = 0;

  constructor(environment: PredictionEnvironment) {
    this.#environment = environment;
  }

  read(argv: readonly string[]): ProgramCall[] {
    const { variables, folder } = this.#environment;
    const state = { variables: { ...variables }, folder, args: [] };
    this.#call(argv.map(wordOfArgument), [], {
      state,
      setting: { origin: 'command' },
      insert: NO_INSERTION,
      depth: 0,
    });
    for (const { body, context, isCalled } of this.#functions.values())
      if (!isCalled) this.#walk(body, inSubshell(context, { isConditional: true }));
    return this.#steps;
  }

  /** Records the program calls in a syntax node, and returns the node's predicted output. */
  #walk(node: SyntaxNode, context: Context): string {
    const all = (nodes: readonly SyntaxNode[], within = context): string =>
      nodes.map((one) => this.#walk(one, within)).join('');
    this.#nodes++;
    switch (node.type) {
      case 'Script':
        // A syntax error counts as a call of an unknown program, because the unparsed text could run
        // anything.
        if (node.errors?.length) this.#call([{ ...readOnlyWord(UNKNOWN_TEXT), text: 'sh' }], [], context);
        return all(node.commands, node.source === undefined ? context : { ...context, insert: NO_INSERTION });
      case 'Statement':
        return all([node.command], node.background ? inSubshell(context, { isInBackground: true }) : context);
      case 'Command':
        return this.#command(node, context);
      case 'Pipeline':
        if (node.commands.length < 2) return all(node.commands);
        for (const one of node.commands) this.#walk(one, inSubshell(context, { isInPipeline: true }));
        return UNKNOWN_TEXT;
      case 'AndOr': {
        const end = node.operators.indexOf('||') + 1 || node.commands.length;
        const output = all(node.commands.slice(0, end));
        for (const one of node.commands.slice(end)) this.#branch(one, context);
        return output;
      }
      case 'If':
        this.#walk(node.clause, context);
        for (const one of childrenOf(node).slice(1)) this.#branch(one, context);
        return UNKNOWN_TEXT;
      case 'Case':
        this.#case(node, context);
        return UNKNOWN_TEXT;
      case 'For': {
        const values =
          node.wordlist?.flatMap((word) => this.#fields(word, context).map(({ value }) => value)) ??
          context.state.args;
        return (values.length === 0 || this.#nodes > MAX_NODES ? [UNKNOWN_TEXT] : values)
          .map((value) => {
            setOwnValue(context.state.variables, node.name.value, value);
            return this.#walk(node.body, context);
          })
          .join('');
      }
      case 'While':
      case 'ArithmeticFor':
        // The loop is read like a conditional branch, because the number of its iterations is unknown.
        for (const one of childrenOf(node)) this.#branch(one, context);
        return UNKNOWN_TEXT;
      case 'Function':
        this.#functions.set(node.name.value, { body: node.body, context, isCalled: false });
        return '';
      case 'Subshell':
        return all([node.body], inSubshell(context, {}));
      case 'Coproc':
        return all([node.body], inSubshell(context, { isInBackground: true }));
      case 'CommandExpansion':
      case 'ProcessSubstitution':
        return all(childrenOf(node), inSubshell(context, { isSubstituted: true }));
      default:
        return all(childrenOf(node));
    }
  }

  /** Reads code that may or may not run. The variables that it assigns are unknown afterwards. */
  #branch(node: SyntaxNode, context: Context): void {
    const inner = inSubshell(context, context.setting.file === undefined ? {} : { isConditional: true });
    this.#walk(node, inner);
    const { variables } = context.state;
    for (const [name, value] of Object.entries(inner.state.variables))
      if (ownValue(variables, name) !== value) setOwnValue(variables, name, UNKNOWN_TEXT);
  }

  #case({ word, items }: Case, context: Context): void {
    const scope = this.#scopeOf(context);
    const value = this.#expand(expandWithoutSplitting(wordPartsOf(word), scope), context);
    const matches = (pattern: Word): boolean =>
      !value.includes(UNKNOWN_TEXT) &&
      this.#expand(shellPatternToRegExp(pattern, scope), context).test(value);
    const taken = items.find(({ pattern }) => pattern.some(matches));
    for (const item of items)
      if (taken === undefined) this.#branch(item.body, context);
      else this.#walk(item.body, item === taken ? context : inSubshell(context, { isConditional: true }));
  }

  #command(node: Command, context: Context): string {
    const words = [node.name ?? [], node.args].flat().filter((one) => one.type === 'Word');
    const fields = words.flatMap((word) => this.#fields(word, context));
    const assignments = [...node.prefix, ...node.args].flatMap((one) =>
      one.type === 'Assignment' ? this.#assignment(one, context) : [],
    );
    for (const redirect of node.redirects) this.#walk(redirect, context);
    if (DECLARATION_BUILTINS.test(fields[0]?.value ?? ''))
      assignments.push(...fields.flatMap(parseAssignment));
    return this.#call(fields, assignments, context, node);
  }

  #call(
    fields: readonly ExpandedWord[],
    assignments: readonly Assignment[],
    context: Context,
    node?: Command,
  ): string {
    const { state, setting, insert } = context;
    const call = unwrapProgramCall(fields, assignments);
    const words = call.fields.map(({ value }) => value);
    const [program = '', ...args] = words;
    const assigned = Object.fromEntries(call.assignments.map(({ name, value }) => [name, value]));
    const variables: Variables = { ...(call.removal?.names !== 'all' && state.variables), ...assigned };
    const name = nameOfProgram(program);
    const defined = this.#functions.get(program);
    const step: ProgramCall = {
      ...call,
      ...setting,
      // A call of a shell function gets no words, so that it is not mistaken for a program.
      words: defined === undefined ? words : [],
      name: name.includes(UNKNOWN_TEXT) ? nameOfProgram(call.fields[0]?.text ?? '') : name,
      folder: state.folder,
      path: variables['PATH'],
      hasInner: false,
      descendants: [],
      assignBefore: (added) => (node ? insert(node.pos, `${formatAssignments(added)} `) : []),
      exportAfter: (added) =>
        node
          ? [...insert(node.pos, '{ '), ...insert(node.end, `; export${formatAssignments(added)}; }`)]
          : [],
    };
    const next = this.#steps.push(step);
    if (program === '' || DECLARATION_BUILTINS.test(program)) state.variables = variables;
    else if (program === 'unset' || program === 'read')
      for (const one of args)
        setOwnValue(state.variables, one, program === 'read' ? UNKNOWN_TEXT : undefined);
    else if (program === 'cd' || program === 'pushd')
      state.folder = resolve(state.folder, args.at(-1) ?? UNKNOWN_TEXT);
    else if (program === 'shift') state.args = state.args.slice(Number(args[0] ?? 1));
    else if (context.depth >= MAX_DEPTH || this.#nodes > MAX_NODES) return UNKNOWN_TEXT;
    else if (defined !== undefined) {
      defined.isCalled = true;
      return this.#walk(defined.body, {
        state: { ...state, args },
        setting,
        insert: defined.context.insert,
        depth: context.depth + 1,
      });
    } else {
      this.#enter(step, {
        ...context,
        state: /^(\.|source|eval)$/.test(program) ? state : { variables, folder: state.folder, args },
      });
      step.descendants = this.#steps.slice(next);
      return outputOf(step);
    }
    return '';
  }

  /** Follows the scripts and nested commands that a program call runs. */
  #enter(step: ProgramCall, outer: Context): void {
    const { state } = outer;
    const [{ name }, [, ...args], [, ...fields]] = [step, step.words, step.fields];
    const within = ({ origin, file = step.file }: Omit<Script, 'text'>, insert = NO_INSERTION): Context => {
      const isFarther = CALL_ORIGINS.indexOf(origin) > CALL_ORIGINS.indexOf(step.origin);
      return {
        state,
        insert,
        depth: outer.depth + 1,
        setting: { ...outer.setting, file, origin: isFarther ? origin : step.origin },
      };
    };
    const run = (script: Script, insert?: TextInserter): void => {
      step.hasInner ||= script.origin === 'command' || script.origin === 'inner';
      this.#script(script, within(script, insert));
    };
    const origin = outer.depth === 0 && step.prefixes.length === 0 ? 'command' : 'inner';
    const { flags, isInline } = parseShellFlags(args);
    const first = fields[flags.length];
    const isShell = SHELL_NAME.test(name);
    const resetsPath = isShell
      ? flags.some((flag) => /^(-[a-z]*l|--login)/.test(flag))
      : name === 'sudo' || (name === 'command' && args[0] === '-p');
    if (resetsPath) state.variables['PATH'] = `/usr/bin:${step.path ?? ''}`;
    if (isShell) state.args = args.slice(flags.length + (isInline ? 2 : 1));
    const own = isShell ? args[flags.length + Number(isInline)] : step.words[0];
    if (isShell || own?.includes('/')) Object.assign(state.variables, { 0: own, BASH_SOURCE: own });

    if (name === 'cmd') {
      const text = args.slice(args.findIndex((arg) => /^\/c$/i.test(arg)) + 1 || args.length).join(' ');
      // Node.js puts the command of cmd.exe in quotes.
      if (text !== '') run({ text: text.replace(/^"(.*)"$/s, '$1'), origin, isCmd: true });
    } else if (isShell && isInline && first) run({ text: first.value, origin }, first.insert);
    else if (name === 'trap') {
      if (first && args[0] !== '-' && first !== fields.at(-1))
        this.#script({ text: first.value }, inSubshell(within({ origin: 'inner' }, first.insert), {}));
    } else if (name === 'eval' && first && fields.length === 1)
      this.#script({ text: first.value }, within({ origin: 'guess' }, first.insert));
    else {
      for (const script of this.#environment.scriptsOf(
        step,
        isShell || /^(\.|source)$/.test(name) ? first : undefined,
      ))
        run(script);
      // Look for a nested command in the arguments, because programs such as xargs and flock run one.
      const runsAll = !isShell && (resetsPath || name === 'eval');
      const at = runsAll
        ? flags.length
        : args.map(nameOfProgram).findIndex((one) => one === 'env' || SHELL_NAME.test(one));
      if (at >= 0 && !RUNS_NOTHING.test(name))
        this.#call([readOnlyWord('exec'), ...fields.slice(at)], [], within({ origin: 'guess' }));
    }
  }

  #script({ text, isCmd }: Pick<Script, 'text' | 'isCmd'>, context: Context): void {
    if (!isCmd) {
      this.#walk(parseScript(text), context);
      return;
    }
    const { commands, hasPipe } = splitWindowsCommand(text);
    for (const words of commands) {
      const setting = {
        ...context.setting,
        isInPipeline: hasPipe,
        isInBackground: /^start$/i.test(words[0] ?? ''),
      };
      this.#call(words.map(readOnlyWord), [], { ...context, setting });
    }
  }

  #fields(word: Word, context: Context): ExpandedWord[] {
    const values = this.#expand(expandWord(word, this.#scopeOf(context)), context);
    return values.map((value) =>
      this.#field(word, value, values.length === 1 ? context : { ...context, insert: NO_INSERTION }),
    );
  }

  #assignment({ name, value: word, append, text }: AssignmentNode, context: Context): Assignment {
    if (word.type !== 'Word' || append) {
      this.#walk(word, context);
      return { ...readOnlyWord(UNKNOWN_TEXT), name, text, isLiteral: false };
    }
    const value = this.#expand(expandWithoutSplitting(wordPartsOf(word), this.#scopeOf(context)), context);
    return { ...this.#field(word, value, context), name };
  }

  #field(word: Word, value: string, context: Context): ExpandedWord {
    const scope = { ...this.#scopeOf(context), unsupported: () => UNKNOWN_TEXT };
    const lengthOf = (part: WordPart): number =>
      finish(expandWithoutSplitting([part], scope), (script) => this.#outputs.get(script) ?? '').length;
    const insert = inserterFor(wordPartsOf(word), context.insert, lengthOf);
    return {
      value,
      text: word.text,
      isLiteral: flattenQuotedParts(wordPartsOf(word)).every(([part]) => 'value' in part),
      insert: (offset, text) => (offset === 0 ? context.insert(word.pos, quote(text)) : insert(offset, text)),
      assign: (variables) => context.insert(word.end, formatAssignments(variables)),
    };
  }

  #expand<Result>(expansion: Expansion<Result>, context: Context): Result {
    return finish(expansion, (script) => {
      const start = this.#steps.length;
      const printed = this.#walk(script, inSubshell(context, { isSubstituted: true }));
      const output = this.#environment.outputOf?.(this.#steps.slice(start)) ?? (printed || UNKNOWN_TEXT);
      this.#outputs.set(script, output);
      return output;
    });
  }

  #scopeOf(context: Context): ExpansionScope {
    const { state } = context;
    return {
      args: state.args,
      hasBraces: true,
      get(name) {
        const value = name === 'PWD' ? state.folder : ownValue(state.variables, name);
        return value === undefined || (typeof value === 'string' && value.length < MAX_VALUE)
          ? value
          : UNKNOWN_TEXT;
      },
      set(name, value) {
        setOwnValue(state.variables, name, value);
      },
      // An unset variable is unknown instead of empty, because a sourced file may have set it.
      missing: () => UNKNOWN_TEXT,
      unsupported: (part) => {
        this.#walk(part, context);
        return UNKNOWN_TEXT;
      },
    };
  }
}

function finish<Result>(expansion: Expansion<Result>, substitute: (script: SyntaxNode) => string): Result {
  let next = expansion.next('');
  while (!next.done) next = expansion.next(substitute(next.value));
  return next.value;
}

function inSubshell(context: Context, setting: Partial<ScriptContext>): Context {
  const { state } = context;
  return {
    ...context,
    state: { ...state, variables: { ...state.variables } },
    setting: { ...context.setting, ...setting },
  };
}

/** Predicts the output of the programs with which scripts compute paths and ports, such as pwd and seq. */
function outputOf({ name, words: [, ...args], folder }: ProgramCall): string {
  const last = args.at(-1) ?? '';
  if (name === 'pwd') return `${folder}\n`;
  if (name === 'dirname' && !last.includes(UNKNOWN_TEXT)) return `${dirname(last)}\n`;
  if (name === 'which' || (name === 'command' && args[0] === '-v')) return `${last}\n`;
  const range =
    name === 'seq' && args.length < 3 ? expandNumberRange(Number(args.at(-2) ?? 1), Number(last)) : null;
  return range === null ? UNKNOWN_TEXT : `${range.join('\n')}\n`;
}

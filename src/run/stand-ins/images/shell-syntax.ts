/** Reads the part of the shell language that start commands and health checks use. Words keep their quotes until they are run. */
import { show } from '../../../base/arguments.js';
import { Lacking } from './lacking.js';

export interface Step {
  /** The operator before it. */
  readonly after: ';' | '&&' | '||' | '|';
  readonly words: string[];
  /** The word of `<<` is the text of the here-document, in quotes. */
  readonly redirections: { readonly operator: string; word: string }[];
  /** Set in place of words. */
  readonly block?: Block;
}

export interface Block {
  readonly kind: 'if' | 'while' | 'until';
  readonly condition: readonly Step[];
  readonly body: readonly Step[];
  readonly otherwise: readonly Step[];
}

const QUOTED = String.raw`'[^']*'|"(?:\\.|\$\((?:"[^"]*"|[^()"])*\)|[^"\\])*"|\$\((?:'[^']*'|"[^"]*"|[^()'"])*\)|\$\{[^}]*\}|\\.`;
const TOKEN = new RegExp(
  String.raw`[ \t\r]+|\\\r?\n|#[^\n]*|(&&|\|\||[;|\n])|(&>|[12]?>&[12]|[12]?>>?|<<-?|<)|((?:${QUOTED}|[^\s;&|()<>'"\\\x60])+)`,
  'sy',
);
const KEYWORD = /^(for|case|function|\{|then|elif|else|fi|do|done)$/;
const MAX_NESTING = 20;

/** @throws Lacking */
export function parseScript(script: string): Step[] {
  return nested(stepsIn(script), [], 0);
}

/** Takes steps up to one that begins with a word of `ends`. */
function nested(queue: Step[], ends: readonly string[], depth: number): Step[] {
  const steps: Step[] = [];
  for (let [step] = queue; step !== undefined && !ends.includes(step.words[0] ?? ''); [step] = queue) {
    const [first = ''] = step.words;
    if (KEYWORD.test(first) || depth > MAX_NESTING) throw lacksSyntax(first);
    if (first === 'if' || first === 'while' || first === 'until')
      steps.push({ after: step.after, words: [], redirections: [], block: blockOf(queue, first, depth + 1) });
    else steps.push(queue.shift() as Step);
  }
  return steps;
}

function blockOf(queue: Step[], kind: Block['kind'], depth: number): Block {
  const part = (keyword: string, ends: readonly string[]): Step[] => {
    const step = queue.shift();
    if (step?.words[0] !== keyword)
      throw new Lacking(`its shell script has no ${show(keyword)} after ${show(kind)}`);
    if (ends.length === 0 && step.redirections.length > 0)
      throw lacksSyntax(`${keyword} ${step.redirections[0]?.operator}`);
    if (step.words.length > 1) queue.unshift({ ...step, after: ';', words: step.words.slice(1) });
    return ends.length === 0 ? [] : nested(queue, ends, depth);
  };
  const [start, end] = kind === 'if' ? ['then', 'fi'] : ['do', 'done'];
  const condition = part(queue[0]?.words[0] ?? kind, [start]);
  const body = part(start, ['elif', 'else', end]);
  const next = queue[0]?.words[0];
  if (next === 'elif') {
    const block = blockOf(queue, kind, depth + 1);
    return { kind, condition, body, otherwise: [{ after: ';', words: [], redirections: [], block }] };
  }
  const otherwise = next === 'else' ? part(next, [end]) : [];
  part(end, []);
  return { kind, condition, body, otherwise };
}

function lacksSyntax(word: string | undefined): Lacking {
  return new Lacking(`its shell script uses ${show(word)}`);
}

function stepsIn(script: string): Step[] {
  const steps: Step[] = [{ after: ';', words: [], redirections: [] }];
  let documents: Step['redirections'] = [];
  let open: Step['redirections'][number] | null = null;
  for (let at = 0; at < script.length; ) {
    TOKEN.lastIndex = at;
    const [token, operator, redirection, word] = TOKEN.exec(script) ?? [];
    const step = steps.at(-1) as Step;
    const isEmpty = step.words.length + step.redirections.length === 0;
    if (token === undefined) throw lacksSyntax(script[at]);
    if (redirection === '<<' && script.startsWith('<<<', at)) throw lacksSyntax('<<<');
    at += token.length;
    if (redirection !== undefined) {
      const added = { operator: redirection, word: '' };
      step.redirections.push(added);
      if (redirection.startsWith('<<')) documents.push(added);
      if (!redirection.includes('>&')) open = added;
    } else if (word !== undefined && open !== null) {
      open.word = word;
      open = null;
    } else if (word !== undefined) step.words.push(word);
    else if (operator !== undefined && !isEmpty)
      steps.push({
        after: operator === '\n' ? ';' : (operator as Step['after']),
        words: [],
        redirections: [],
      });
    if (operator !== '\n') continue;
    for (const document of documents) at = readDocument(script, at, document);
    documents = [];
  }
  return steps.filter(({ words, redirections }) => words.length + redirections.length > 0);
}

/** @returns the position behind its last line. */
function readDocument(script: string, start: number, document: Step['redirections'][number]): number {
  const end = document.word.replace(/['"\\]/g, '');
  let [at, text] = [start, ''];
  for (const line of script.slice(start).split('\n')) {
    at += line.length + 1;
    if (line.trim() === end) break;
    text += `${line}\n`;
  }
  const isLiteral = end !== document.word;
  document.word = `"${text.replace(isLiteral ? /["$\\`]/g : /"/g, '\\$&')}"`;
  return at;
}

/** Tells failures apart: two runs have the same id only if they fail at the same assertion with the same kind of message. */
import type { AssertionError } from 'node:assert';
import { readFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { isDeepStrictEqual, types } from 'node:util';
import { thrownMessageOf } from './report/error-text.js';
import { stableHash } from './run/command-facts.js';
import { parseStack, type StackFrame, userFramesIn, withLegacyFramesOnly } from './stack-frames.js';
import type { RunFailure, RunTrace } from './trace.js';

/** How many stack frames identify an assertion. The second tells the callers of a shared helper apart. */
const ASSERTION_FRAMES = 2;
const MAX_MESSAGE_LENGTH = 4096;

/** The diff that newer releases of node:assert append to a custom message, with or without colours. */
const ADDED_DIFF = /\n(?:\n|\+? ?actual[ -]*expected\n).*/s;
/** The position that newer releases of Node.js append to the errors of JSON.parse(). */
const ADDED_POSITION = / \(line \d+ column \d+\)$/;
const STACK_TRACE = /(?:^[ \t]+at .*\r?\n?)+/gm;
const PLAIN_PATH = /^[\w.@:\\/-]+$/;
const MAX_VALUE_DEPTH = 4;
const MAX_ITEMS = 32;

type StackReader = (stack: unknown) => string;

const ids = new WeakMap<RunFailure, string>();

export function isAssertion(error: unknown): boolean {
  const fields = Object(error) as Partial<Error>;
  return /assert/i.test(String(fields.name)) || 'matcherResult' in fields;
}

/**
 * A hash that identifies a failure. Users store it in `accept`, so it must not depend on line numbers, paths,
 * ports, random ids, the terminal or Node.js.
 */
export function failureIdOf(failure: RunFailure): string {
  const id = ids.get(failure) ?? idOf(failure, withPlainFolder(stableMessageOf(failure.error)), String);
  ids.set(failure, id);
  return id;
}

/** The id that releases 0.4 to 0.10 printed. It differs only in a folder with an unusual name. */
export function legacyFailureId(failure: RunFailure): string {
  return idOf(failure, stableMessageOf(failure.error), withLegacyFramesOnly);
}

function idOf(failure: RunFailure, message: string, readStack: StackReader): string {
  return stableHash([
    ...partsOf(failure, message, readStack),
    ...programSitesOf(failure.error, readStack).map(codeAt),
  ]);
}

/**
 * The failure ids that release 0.3 may have printed for this run. It hashed the whole message, and its stack
 * traces lacked the async callers if an `await` was delayed.
 */
export function oldestFailureIds(run: RunTrace): string[] {
  const failure = run.failure as RunFailure;
  const wasCut = run.triggered.some(({ fault }) => fault.kind === 'slow-task' && fault.at.name !== 'TIMER');
  return [ASSERTION_FRAMES, ...(wasCut ? [1, 0] : [])].map((depth) =>
    stableHash(partsOf(failure, thrownMessageOf(failure.error), withLegacyFramesOnly, depth)),
  );
}

export function hasSameFailure({ failure: one }: RunTrace, { failure: other }: RunTrace): boolean {
  return one !== null && other !== null && failureIdOf(one) === failureIdOf(other);
}

/** Whether node:assert generated the error's message. Such messages differ between Node.js releases. */
export function hasGeneratedMessage(error: unknown): boolean {
  const { code, generatedMessage } = Object(error) as Partial<AssertionError>;
  return code === 'ERR_ASSERTION' && generatedMessage === true;
}

function stableMessageOf(error: unknown): string {
  const { code, actual, expected } = Object(error) as Partial<AssertionError>;
  if (hasGeneratedMessage(error))
    return `${valueText(actual, expected, 0)} ${valueText(expected, actual, 0)}`;
  return thrownMessageOf(error).replace(code === 'ERR_ASSERTION' ? ADDED_DIFF : ADDED_POSITION, '');
}

/**
 * Formats the parts of `value` that differ from `other`. Unlike inspect(), it is stable across Node.js
 * releases.
 */
function valueText(value: unknown, other: unknown, depth: number): string {
  if (typeof value === 'function' || types.isDate(value)) return typeof value;
  if (typeof value !== 'object' || value === null || types.isRegExp(value) || Buffer.isBuffer(value))
    return String(value).slice(0, MAX_MESSAGE_LENGTH);
  if (types.isNativeError(value)) return stableMessageOf(value);
  if (depth === MAX_VALUE_DEPTH) return '...';
  const others = new Map(entriesOf(other));
  const parts = entriesOf(value)
    .slice(0, MAX_ITEMS)
    .map(([name, item]) =>
      isDeepStrictEqual(item, others.get(name))
        ? '='
        : `${name} ${valueText(item, others.get(name), depth + 1)}`,
    );
  return `[${parts}]`;
}

function entriesOf(value: unknown): [string, unknown][] {
  return Object.entries(types.isSet(value) || types.isMap(value) ? [...value] : Object(value));
}

/** partsOf() recognizes a path by its plain characters, so a working directory with others is replaced. */
function withPlainFolder(message: string): string {
  const folder = process.cwd();
  if (PLAIN_PATH.test(folder)) return message;
  return message.replaceAll(pathToFileURL(folder).href, '/a/b').replaceAll(folder, '/a/b');
}

function partsOf(
  { source, error }: RunFailure,
  text: string,
  readStack: StackReader,
  depth = ASSERTION_FRAMES,
): string[] {
  const message = text.slice(0, MAX_MESSAGE_LENGTH);
  // Drop the end of a hang's message, which lists whatever happened to be pending.
  if (source === 'hang') return [source, message.replace(/ did not finish.*/s, '')];
  const { name, stack } = Object(error) as Partial<Error>;
  const frames = userFramesIn(readStack(stack));
  // If a library threw the error, leave the source line out of the failure id. The failure is the same
  // whichever command a Redis client happened to reject.
  const sites = isAssertion(error)
    ? frames.filter(({ library }) => library === null)
    : frames.slice(0, 1).filter(({ library }) => library === null);
  const kind = message
    .replace(/(?<![\w:/])(?:file:\/\/|[A-Z]:)?(?:[\\/][\w.@-]+){2,}/g, '/')
    .replace(/[\w-]+/g, (word) => (/\d/.test(word) ? '#' : word));
  return [
    source.startsWith('un') ? 'unhandled' : '',
    String(name),
    kind,
    ...sites.slice(0, depth).map(codeAt),
  ];
}

/**
 * The frames that locate the failed assertion of an `--exec` program. They come from the last stack trace
 * with user code in the program's output.
 */
function programSitesOf(error: unknown, readStack: StackReader): StackFrame[] {
  const { programOutput = '' } = Object(error) as { readonly programOutput?: string };
  const stacks = (programOutput.match(STACK_TRACE) ?? []).map((stack) =>
    parseStack(readStack(stack.replace(/ \{$|\r/gm, ''))).filter(({ library }) => library === null),
  );
  return stacks.findLast((frames) => frames.length > 0)?.slice(0, ASSERTION_FRAMES) ?? [];
}

/** Identifies a source line without its number: by its text, and by how many equal lines precede it. */
function codeAt({ file, line }: StackFrame): string {
  try {
    const lines = readFileSync(file, 'utf8').split('\n', line);
    const code = lines.at(-1)?.trim();
    return `${lines.filter((other) => other.trim() === code).length} ${code}`;
  } catch {
    return String(line);
  }
}

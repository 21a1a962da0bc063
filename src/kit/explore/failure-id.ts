/** Tells failures apart: two runs have the same id only if they fail at the same assertion with the same kind of message. */
import { readFileSync } from 'node:fs';
import { messageOf } from './report/error-text.js';
import { hashOf } from './run/command-facts.js';
import { callersIn, type Frame } from './stack-frames.js';
import type { RunFailure } from './trace.js';

/** An assertion in a helper is told apart by the line that calls the helper. */
const ASSERTION_FRAMES = 2;
const MAX_MESSAGE_LENGTH = 4096;

const ids = new WeakMap<RunFailure, string>();

export function isAssertion(error: unknown): boolean {
  const fields = Object(error) as Partial<Error>;
  return /assert/i.test(String(fields.name)) || 'matcherResult' in fields;
}

/** Users store it in `accept`, so it must not depend on line numbers, paths, ports or random ids. */
export function failureIdOf(failure: RunFailure): string {
  const id = ids.get(failure) ?? hashOf(partsOf(failure));
  ids.set(failure, id);
  return id;
}

function partsOf({ source, error }: RunFailure): string[] {
  const message = messageOf(error).slice(0, MAX_MESSAGE_LENGTH);
  // The rest lists whatever happened to be pending.
  if (source === 'hang') return [source, message.replace(/ did not finish.*/s, '')];
  const { name, stack } = Object(error) as Partial<Error>;
  const frames = callersIn(stack);
  // Which of its commands a client rejects says nothing about the failure.
  const sites = isAssertion(error)
    ? frames.filter(({ library }) => library === null).slice(0, ASSERTION_FRAMES)
    : frames.slice(0, 1).filter(({ library }) => library === null);
  const kind = message
    .replace(/(?<![\w:/])(?:file:\/\/|[A-Z]:)?(?:[\\/][\w.@-]+){2,}/g, '/')
    .replace(/[\w-]+/g, (word) => (/\d/.test(word) ? '#' : word));
  return [source.startsWith('un') ? 'unhandled' : '', String(name), kind, ...sites.map(codeAt)];
}

/** The text of the line, and how many equal lines come before it. */
function codeAt({ file, line }: Frame): string {
  try {
    const lines = readFileSync(file, 'utf8').split('\n', line);
    const code = lines.at(-1)?.trim();
    return `${lines.filter((other) => other.trim() === code).length} ${code}`;
  } catch {
    return String(line);
  }
}

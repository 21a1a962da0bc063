/** What a scenario threw, as a few lines of text. */
import { inspect, stripVTControlCharacters } from 'node:util';
import { escapeControlCharacters } from '../../base/arguments.js';
import { truncateText } from '../run/command-facts.js';
import type { Secrets } from '../secrets.js';
import type { RunFailure } from '../trace.js';

const MAX_LINES = 16;
const LINE_LENGTH = 200;

/**
 * The message of any thrown value. It avoids `instanceof`, because a test runner's errors come from another
 * realm.
 */
export function thrownMessageOf(error: unknown): string {
  const { message } = Object(error) as { readonly message?: unknown };
  if (typeof message === 'string') return stripVTControlCharacters(message);
  return typeof error === 'string' ? error : inspect(error);
}

export function errorLines({ error, source }: RunFailure, secrets: Secrets): string[] {
  const { name = 'Error' } = Object(error) as Partial<Error>;
  const text = secrets.redact(
    source === 'hang' ? thrownMessageOf(error) : `${name}: ${thrownMessageOf(error)}`,
  );
  const lines = text.split(/\r?\n/).filter((line) => line.trim() !== '');
  if (lines.length > MAX_LINES) lines.splice(MAX_LINES, lines.length, '...');
  if (source === 'cleanup') lines.push('in a function passed to defer()');
  return lines.map((line) => escapeControlCharacters(truncateText(line, LINE_LENGTH)));
}

/** Adds a note to the failure of a Jest test. Jest lists a test once for each of its errors, so the note goes into the first. */
import { inspect } from 'node:util';
import { addToError, copyOfError } from './add-to-error.js';

/** @param errors a list of Jest's. An entry is an error, or what was thrown together with an error from the test's declaration. */
export function addJestNote(errors: unknown[], text: string): void {
  if (text === '') return;
  const [thrown, declared] = Array.isArray(errors[0]) ? errors[0] : [errors[0]];
  const error = errors.length === 0 ? undefined : errorOf(thrown, declared);
  const { message, code } = Object(error);
  addToError(error, text);
  // Jest prints its own text and the stack of an error of node:assert, and so would print a longer message twice or never.
  if (code === 'ERR_ASSERTION') Reflect.set(Object(error), 'message', message);
  errors[0] = error ?? Object.assign(new Error(text), { stack: text });
}

/** Returns an error that may be changed. Any other value, such as the string of a timeout, is shown as Jest would. */
function errorOf(thrown: unknown, declared: unknown): unknown {
  const { message, stack } = Object(thrown);
  const hasStack = typeof stack === 'string' && stack !== '';
  const copy = copyOfError(thrown);
  if (hasStack && copy !== thrown && typeof message === 'string') return copy;
  const value = typeof thrown === 'string' ? `"${thrown}"` : inspect(thrown);
  const text = typeof message === 'string' && message !== '' ? message : `thrown: ${value}`;
  const frames = /\n +at [\s\S]*/.exec(Object(declared).stack ?? '')?.[0] ?? '';
  return Object.assign(new Error(text), { stack: hasStack ? stack : text + frames });
}

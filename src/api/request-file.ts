/** Reads the bodies that a drill's requests give as `@file`. Only the caller's own process may do that. */

import { readFileSync, statSync } from 'node:fs';
import { describeValue, throwInvalidArgument } from '../base/arguments.js';
import { decodeText } from '../base/text.js';
import { splitRequest } from './request-parts.js';

/** Each call sends the whole file. */
const MOST_MEGABYTES = 8;

/**
 * The request with the file's text in place of `@file`.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function withFileBody(call: string, request: string): string {
  const { method, address, file } = splitRequest(request);
  if (file === undefined) return request;
  const refuse = (problem: string): never =>
    throwInvalidArgument(call, `the body ${describeValue(`@${file}`)} names a file that ${problem}`);
  let body: string | undefined;
  try {
    const stats = statSync(file);
    if (stats.isFile() && stats.size <= MOST_MEGABYTES * 2 ** 20) body = decodeText(readFileSync(file));
  } catch (error) {
    refuse(`cannot be read (${(error as NodeJS.ErrnoException).code}). Its path starts at ${process.cwd()}.`);
  }
  if (body === undefined) return refuse(`is no regular file of at most ${MOST_MEGABYTES} MB.`);
  if (/[\0\ufffd]/.test(body)) refuse('is not text. Save it as UTF-8, or send it from your own code.');
  return `${method} ${address}\n\n${body}`;
}

/** Does the same for the arguments of drill(). It leaves values of other types to the check of the arguments. */
export function withFileBodies<Request, Options extends { readonly login?: string }>(
  request: Request,
  options: Options,
): [Request, Options] {
  const read = <One>(one: One): One =>
    typeof one === 'string' ? (withFileBody('drill()', one) as One) : one;
  return [
    Array.isArray(request) ? (request.map(read) as Request) : read(request),
    options.login === undefined ? options : { ...options, login: read(options.login) },
  ];
}

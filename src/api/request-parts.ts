/** Splits the text of a drill's HTTP request, `[METHOD] URL [BODY]`, into its parts. */

import { throwInvalidArgument } from '../base/arguments.js';

export interface RequestParts {
  /** As with curl, the default is POST if there is a body, and else GET. */
  readonly method: string;
  readonly hasMethod: boolean;
  readonly address: string;
  readonly body: string | undefined;
  /** Whether an empty line comes before the body, as in HTTP. It is then sent whatever it begins with. */
  readonly isBodyLiteral: boolean;
  /** The file that a body `@file` names. */
  readonly file: string | undefined;
}

export function splitRequest(text: string): RequestParts {
  const [, method, address = '', gap = '', body] =
    /^(?:([a-z]+)\s+)?(\S+)(?:(\s+)(.*))?$/is.exec(text.trim()) ?? [];
  const isBodyLiteral = /\n\r?\n/.test(gap);
  return {
    method: method?.toUpperCase() ?? (body === undefined ? 'GET' : 'POST'),
    hasMethod: method !== undefined,
    address,
    body,
    isBodyLiteral,
    file: !isBodyLiteral && body?.startsWith('@') ? body.slice(1) : undefined,
  };
}

/**
 * Keeps another process from reading the files of this one, by having them sent to a port of its choice.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function assertNamesNoFile(requests: readonly unknown[]): void {
  if (requests.some((one) => typeof one === 'string' && splitRequest(one).file !== undefined))
    throwInvalidArgument(
      'drill()',
      "the nodes' process reads no @file for a remote caller. Read the file yourself, and put its text after the URL and an empty line.",
    );
}

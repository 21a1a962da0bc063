/** Reads an HTTP request that is given as text: `[METHOD] URL [BODY]`. */

import { URL } from 'node:url';
import { type RequestParts, splitRequest } from '../api/request-parts.js';
import { throwInvalidArgument } from '../base/arguments.js';
import { canonicalHost } from '../kit/routing-rules/hosts.js';
import { fill, type Syntax } from './request-values.js';

export interface HttpRequest {
  readonly method: string;
  /** The URL as it is written, with its placeholders. */
  readonly address: string;
  /** The URL without its placeholders. */
  readonly url: URL;
  readonly body: string | undefined;
  /** Names the request without its query and body, which may have secrets. */
  readonly label: string;
}

const FORM = `[METHOD] http://localhost:PORT/PATH [BODY], as in 'POST http://localhost:3000/cart {"item":7}'`;

/**
 * Its errors do not quote the text, which may have a password.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function parseRequest(call: string, text: string): HttpRequest {
  const parts = splitRequest(text);
  const { method, address, body } = parts;
  const urlWith = (value: (name: string) => string): URL | null => {
    const filled = fill(address, 'text', value);
    return URL.canParse(filled) ? new URL(filled) : null;
  };
  const url = urlWith(() => '');
  if (url === null || !/^https?:$/.test(url.protocol))
    return throwInvalidArgument(call, `a request is written as ${FORM}`);
  if (urlWith(() => '1')?.host !== url.host)
    throwInvalidArgument(
      call,
      'a {{name}} can stand in the path and the query of a URL, but not in its host or port.',
    );
  if (canonicalHost(url.hostname) !== 'localhost')
    throwInvalidArgument(
      call,
      `requests go only to this machine, because each really runs about a hundred times. Use localhost instead of ${url.hostname}, and send that name in the header Host if the application needs it.`,
    );
  if (url.protocol !== 'http:')
    throwInvalidArgument(call, 'requests are sent without TLS. Give an http:// address of the application.');
  assertIsBody(call, parts);
  const path = urlWith((name) => `{{${name}}}`)?.pathname ?? url.pathname;
  return { method, address, url, body, label: `${method} ${path.replace(/%7[BD]/g, decodeURIComponent)}` };
}

/** Refuses a text after the URL that is not meant as its body. */
function assertIsBody(call: string, { method, hasMethod, body, isBodyLiteral }: RequestParts): void {
  if (body === undefined || isBodyLiteral) return;
  if (/^--?[a-z][\w-]*\s/i.test(body))
    throwInvalidArgument(call, `a request has none of curl's options. It is written as ${FORM}`);
  const looksLikeBody = /^(?:[{[<"]|[^\s=&?/]+=)/.test(body);
  const expectsBody = hasMethod && !/^(?:GET|HEAD|DELETE)$/.test(method);
  if (!looksLikeBody && (!expectsBody || /^\S+\s+\{\s*"/.test(body)))
    throwInvalidArgument(
      call,
      'a URL ends at its first space, and what follows is neither JSON nor a form. Write a space in a URL as %20. For a body of another kind, begin the request with POST.',
    );
}

export function contentTypeOf(body: string): string {
  return /^[{[]/.test(body) ? 'application/json' : 'application/x-www-form-urlencoded';
}

export function syntaxOf(contentType: string): Syntax {
  if (/urlencoded/i.test(contentType)) return 'url';
  if (/json|graphql/i.test(contentType)) return 'json';
  return /xml/i.test(contentType) ? 'xml' : 'text';
}

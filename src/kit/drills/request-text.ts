/** Reads an HTTP request that is given as text: `[METHOD] URL [BODY]`. */

import { unescape as decodePercents } from 'node:querystring';
import { URL, URLSearchParams } from 'node:url';
import { throwInvalidArgument } from '../../base/arguments.js';
import { isSecretName } from '../../base/secrets.js';
import { canonicalHost } from '../routing/hosts.js';

export interface HttpRequest {
  readonly method: string;
  readonly url: URL;
  readonly body: string | undefined;
}

const FORM = `[METHOD] http://localhost:PORT/PATH [BODY], as in 'POST http://localhost:3000/cart {"item":7}'`;
const JSON_FIELD = /"([^"\\]*)"\s*:\s*("(?:[^"\\]|\\.)*"|[\d.]+)/g;

/**
 * Its errors do not quote the text, which may have a password.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function parseRequest(call: string, text: string): HttpRequest {
  const [, method = 'GET', address = '', body] =
    /^(?:([a-z]+)\s+)?(\S+)(?:\s+(.*))?$/is.exec(text.trim()) ?? [];
  const url = URL.canParse(address) ? new URL(address) : null;
  if (url === null || !/^https?:$/.test(url.protocol))
    return throwInvalidArgument(call, `a request is written as ${FORM}`);
  if (canonicalHost(url.hostname) !== 'localhost')
    throwInvalidArgument(
      call,
      `requests go only to this machine, because each really runs about a hundred times. Use localhost instead of ${url.hostname}, and send that name in the header Host if the application needs it.`,
    );
  if (url.protocol !== 'http:')
    throwInvalidArgument(call, 'requests are sent without TLS. Give an http:// address of the application.');
  return { method: method.toUpperCase(), url, body };
}

/** Names a request without its query and body, which may have secrets. */
export function labelOf({ method, url }: HttpRequest): string {
  return `${method} ${url.pathname}`;
}

export function contentTypeOf(body: string): string {
  return /^[{[]/.test(body) ? 'application/json' : 'application/x-www-form-urlencoded';
}

/** The password in the URL, and the values of the fields whose names suggest a secret, both as written and decoded. */
export function secretsIn({ url, body = '' }: HttpRequest): string[] {
  const fields = [
    ...[...body.matchAll(JSON_FIELD)].map(([, name = '', value = '']) => [name, value.replace(/^"|"$/g, '')]),
    ...[url.search, body].flatMap((form) => [...new URLSearchParams(form.replaceAll('%', '%25'))]),
  ];
  const values = fields.flatMap(([name = '', value = '']) =>
    isSecretName(name) || /key$|^(?:pin|otp)$/i.test(name) ? value : [],
  );
  return [url.password, ...values].flatMap((value) => [
    value,
    decodePercents(value),
    value.replaceAll(' ', '+'),
    value.replace(/\\(.)/g, '$1'),
  ]);
}

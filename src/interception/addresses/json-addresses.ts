/** Reads and rewrites addresses that are objects in JSON. */
import { canonicalHost } from '../../kit/routing-rules/hosts.js';
import { type AddressMapper, type Login, loginOrNull, type ParsedAddress } from './urls.js';

/** Returns the addresses in a JSON text such as `[{ "host": "cache", "port": 7000 }]`. */
export function addressesInJson(text: string): ParsedAddress[] {
  return objectsIn(text).flatMap((object) => {
    const { host = '', port } = object;
    return Number(port) > 0
      ? { host: canonicalHost(String(host)), port: Number(port), login: loginOf(object) }
      : [];
  });
}

/**
 * Returns the credentials in JSON objects that have no port, as in node-redis, cluster or Sentinel options.
 */
export function separateLoginsInJson(text: string): Login[] {
  return objectsIn(text).flatMap((object) => {
    const { port, sentinelUsername: username, sentinelPassword: password } = object;
    // node-redis 3 and connect-redis 3 have other names for the password.
    const older = loginOf({ username: object['user'], password: object['auth_pass'] ?? object['pass'] });
    return [Number(port) > 0 ? null : loginOf(object), loginOf({ username, password }), older].filter(
      (login) => login !== null,
    );
  });
}

function loginOf({ username, password }: Record<string, unknown>): Login | null {
  return typeof password === 'string' ? loginOrNull(username ? String(username) : undefined, password) : null;
}

function objectsIn(text: string): Record<string, unknown>[] {
  const found: Record<string, unknown>[] = [];
  if (!/^\s*[[{]/.test(text)) return found;
  try {
    JSON.parse(text, (_key, value) => {
      if (typeof value === 'object' && value !== null) found.push(value);
      return value;
    });
  } catch {
    // A text that is not valid JSON contains no objects.
  }
  return found;
}

export function withJsonAddressesReplaced(text: string, replace: AddressMapper): string {
  if (!addressesInJson(text).some(replace)) return text;
  const replaced = JSON.parse(text, (_key, value) => {
    const { host = '', port } = Object(value);
    const real =
      Number(port) > 0 ? replace({ host: canonicalHost(String(host)), port: Number(port) }) : undefined;
    if (real === undefined) return value;
    return { ...value, host: real.host, port: typeof port === 'string' ? String(real.port) : real.port };
  });
  return JSON.stringify(replaced);
}

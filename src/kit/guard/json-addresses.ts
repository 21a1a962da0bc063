/** Reads and rewrites addresses that are objects in JSON. */
import { canonicalHost } from '../routing/hosts.js';
import { loginWith, type Replacement, type WrittenAddress } from './urls.js';

/** Such as `[{ "host": "cache", "port": 7000 }]`. */
export function addressesInJson(text: string): WrittenAddress[] {
  const found: WrittenAddress[] = [];
  if (!/^\s*[[{]/.test(text)) return found;
  try {
    JSON.parse(text, (_key, value) => {
      const { host = '', port, username, password } = Object(value);
      const login = typeof password === 'string' ? loginWith(username && String(username), password) : null;
      if (Number(port) > 0) found.push({ host: canonicalHost(String(host)), port: Number(port), login });
      return value;
    });
  } catch {
    // It is no JSON.
  }
  return found;
}

export function withJsonReplaced(text: string, replace: Replacement): string {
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

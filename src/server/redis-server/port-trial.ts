/**
 * Checks synchronously whether ports can be bound. CONFIG SET needs the answer for its reply, and Node.js reports it only
 * later.
 */
import { spawnSync } from 'node:child_process';
import { predictListenError } from './kernel-ports.js';
import { resolveBindWildcard } from './wildcard.js';

export interface PortTarget {
  /** An address from `bind`, without the leading '-' that marks it as optional. */
  readonly address: string;
  readonly port: number;
}

/** A child process tries each port, and prints the error codes. */
const TRIAL = `
const { createServer } = require('node:net');
const targets = JSON.parse(process.argv[1]);
const codes = [];
(function next() {
  const target = targets[codes.length];
  if (target === undefined) return process.stdout.write(JSON.stringify(codes));
  const server = createServer();
  const go = (code) => { codes.push(code); server.close(next); };
  server.once('error', ({ code }) => { codes.push(code); next(); });
  server.listen(target, () => go(null));
})();
`;

/** @returns each target's error code, or null if it can be bound. All are null if the check cannot run. */
export function tryPorts(targets: readonly PortTarget[]): (string | null)[] {
  const list = targets.map(({ address, port }) => {
    const host = resolveBindWildcard(address);
    return { host, port, ipv6Only: host.includes(':') };
  });
  const known = list.map(({ host, port }) => predictListenError(host, port));
  if (known.every((code) => code !== undefined)) return known;
  const { stdout } = spawnSync(process.execPath, ['-e', TRIAL, JSON.stringify(list)], { encoding: 'utf8' });
  try {
    return JSON.parse(stdout) as (string | null)[];
  } catch {
    return targets.map(() => null);
  }
}

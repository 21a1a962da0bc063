/** Checks the ports and addresses of CONFIG SET (applyBind and others in config.c). */
import type { RefusedChange } from '../config/config.js';
import { strerror } from '../io/strerror.js';
import { UNSUPPORTED_FAMILY_CODES } from './listeners.js';
import { type PortTarget, tryPorts } from './port-trial.js';

export interface Ports {
  /** The TCP port; 0 if none. */
  readonly port: number;
  /** The TLS port; 0 if none. */
  readonly tlsPort: number;
  readonly bind: readonly string[];
}

interface Trial extends PortTarget {
  readonly name: 'port' | 'tls-port' | 'bind';
  readonly mayBeMissing: boolean;
}

/** @returns null if the wanted ports can be bound. */
export function checkPortChange(
  working: Ports,
  wanted: Ports,
): (RefusedChange & { readonly log: string }) | null {
  const trials = [
    ...trialsOf('port', wanted.port, working.port, working, wanted),
    ...trialsOf('tls-port', wanted.tlsPort, working.tlsPort, working, wanted),
  ];
  if (trials.length === 0) return null;
  const codes = tryPorts(trials);
  for (const [index, { name, address, port, mayBeMissing }] of trials.entries()) {
    const code = codes[index] ?? null;
    if (code === null || UNSUPPORTED_FAMILY_CODES.includes(code)) continue;
    if (mayBeMissing && code === 'EADDRNOTAVAIL') continue;
    // The port is unchanged, so the server itself probably holds it, and will release it.
    if (name === 'bind' && code === 'EADDRINUSE') continue;
    const words = strerror(Object.assign(new Error(code), { code }));
    return {
      name,
      refused:
        name === 'bind'
          ? 'Failed to bind to specified addresses.'
          : 'Unable to listen on this port. Check server logs.',
      log: `Warning: Could not create server TCP listening socket ${address}:${port}: bind: ${words}`,
    };
  }
  return null;
}

function trialsOf(
  name: 'port' | 'tls-port',
  port: number,
  before: number,
  working: Ports,
  wanted: Ports,
): Trial[] {
  if (port === 0) return [];
  const isNew = port !== before;
  return wanted.bind
    .filter((word) => isNew || !working.bind.includes(word))
    .map((word) => ({
      name: isNew ? name : 'bind',
      address: word.replace(/^-/, ''),
      port,
      mayBeMissing: word.startsWith('-'),
    }));
}

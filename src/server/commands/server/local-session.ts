/**
 * Whether a client is on the same machine, for the value `local` of enable-debug-command and the like (connIsLocal).
 */
import type { Session } from '../session.js';

export function isLocalSession({ address }: Session): boolean {
  return (
    address.startsWith('127.') ||
    address.startsWith('[::1]') ||
    address.startsWith('::1') ||
    address.startsWith('/')
  );
}

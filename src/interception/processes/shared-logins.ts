/** Tells the process that has the nodes about the users and passwords in another process's environment. */

import type { Address } from '../../kit/routing-rules/hosts.js';
import { beforeAcceptListeners } from '../../runtime/natives.js';
import type { Variables } from '../addresses/environment.js';
import type { RedirectNodes } from '../addresses/nodes.js';
import { variableRoleOf } from '../addresses/variable-names.js';

/**
 * A message to the process that runs the nodes. It has the credentials of a client that is about to connect
 * to `address`. The address is null if it is not known, as for a program other than Node.js. The credentials
 * then apply to every address in `variables`.
 */
export interface LoginsEntry {
  readonly kind: 'logins';
  readonly address: Address | null;
  readonly variables: Variables;
}

export function shareLogins(
  journal: { appendOnce(entry: LoginsEntry): void },
  address: Address | null,
  all: Variables,
): void {
  const isOfRedis = ([name, value]: [string, unknown]): boolean =>
    variableRoleOf(name) !== undefined || /(redis|valkey)[\w+-]*:\/\//i.test(String(value));
  const entries = Object.entries(all).filter(isOfRedis);
  if (entries.length > 0)
    journal.appendOnce({ kind: 'logins', address, variables: Object.fromEntries(entries) });
}

/**
 * Makes the nodes accept the credentials in a journal. The journal is read before each connection is
 * accepted.
 * @returns a function that stops those reads.
 */
export function acceptLogins(
  journal: { onEntry(listener: (entry: { readonly kind: string }) => void): void; catchUp(): void },
  nodesOf: () => RedirectNodes | null,
): () => void {
  const entries = new Map<string, LoginsEntry>();
  const informed = new WeakSet<object>();
  const accept = ({ address, variables }: LoginsEntry): unknown =>
    address === null ? nodesOf()?.describe(variables) : nodesOf()?.routeOf(address, undefined, variables);
  journal.onEntry((entry) => {
    if (entry.kind !== 'logins') return;
    entries.set(JSON.stringify(entry), entry as LoginsEntry);
    accept(entry as LoginsEntry);
  });
  const onAccept = (server: object): void => {
    // Apply all credentials again to a new or restarted server, because each client reports them only once.
    if (!informed.has(server)) entries.forEach(accept);
    informed.add(server);
    journal.catchUp();
  };
  beforeAcceptListeners.add(onAccept);
  return () => void beforeAcceptListeners.delete(onAccept);
}

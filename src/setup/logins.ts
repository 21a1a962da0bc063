/** Makes the nodes accept the users and passwords that the environment gives for an address, as the real server does. */
import type { Deployment } from '../index.js';
import { addressesIn, separateLoginsIn, type Variables } from '../kit/guard/environment.js';
import type { Login } from '../kit/guard/urls.js';
import { type Address, isSame } from '../kit/routing/hosts.js';
import { pipelineOn } from '../kit/testkit/nodes/operator.js';
import type { AccessControl } from '../server/commands/acl/access-control.js';
import { toByteString } from '../server/resp/byte-string.js';

interface Wanted extends Login {
  /** Clients without it are refused. */
  readonly isRequired: boolean;
}

export class Logins {
  /** By process, because a restart forgets them. Each user is added once, so that a test can change or delete it. */
  readonly #added = new WeakMap<object, Set<string>>();

  /** Call it before a connection to the address is accepted. A user that the options or a test have set up is left alone. */
  allow({ parts }: Deployment, address: Address, variables: Variables): void {
    // Sentinels would lose the nodes without a password of their own.
    const mayRequire = parts.nodes.nodes.length === parts.members.length;
    const logins: Wanted[] = [
      ...addressesIn(variables).flatMap(({ login, isCertain, ...named }) =>
        login !== null && isSame(named, address) ? [{ ...login, isRequired: isCertain && mayRequire }] : [],
      ),
      ...separateLoginsIn(variables).map((login) => ({ ...login, isRequired: false })),
    ];
    for (const node of logins.length === 0 ? [] : parts.members) {
      const server = node.state === 'running' ? node.instance.builtIn?.node : undefined;
      if (server === undefined) continue;
      const added = this.#added.get(server) ?? new Set();
      this.#added.set(server, added);
      const isData = parts.nodes.nodes.includes(node);
      const commands = [...new Set(logins.map(({ username }) => username))].flatMap((name) => {
        const own = logins.filter(({ username }) => username === name);
        if (added.has(name) || (name !== 'default' && !isData)) return [];
        const found = commandsFor(server.acl, name, own);
        // A password that is only accepted may still become required.
        if (found !== null) added.add(name);
        return found ?? [];
      });
      // If the node refuses, the client's own login fails and shows why.
      if (commands.length > 0) pipelineOn(node, parts.pump, commands).catch(() => undefined);
    }
  }
}

function commandsFor(acl: AccessControl, name: string, logins: readonly Wanted[]): string[][] | null {
  const passwords = logins.map(({ password }) => `>${password}`);
  if (name !== 'default')
    return acl.userOf(toByteString(name))
      ? []
      : [['ACL', 'SETUSER', name, 'on', ...passwords, '~*', '&*', '+@all']];
  if (acl.authRequired) return [];
  const required = logins.find(({ isRequired }) => isRequired)?.password;
  if (required === undefined) {
    for (const { password } of logins) acl.optionalPasswords.add(toByteString(password));
    return null;
  }
  const others = passwords.filter((rule) => rule !== `>${required}`);
  return [
    ...['masterauth', 'requirepass'].map((directive) => ['CONFIG', 'SET', directive, required]),
    ...(others.length === 0 ? [] : [['ACL', 'SETUSER', name, ...others]]),
  ];
}

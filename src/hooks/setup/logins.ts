/** Makes the nodes accept the user and password that the environment gives for an address, as the real server does. */
import type { Deployment } from '../../index.js';
import { pipelineOn } from '../../kit/testkit/nodes/operator.js';
import { toByteString } from '../../server/resp/byte-string.js';
import { type Address, addressesIn, isSame, type Login } from './environment.js';

export class Logins {
  /** By process, because a restart forgets them. Each is added once, so that a test can change or delete it. */
  readonly #added = new WeakMap<object, Set<string>>();

  /** Call it before a connection to the address is accepted. A user that the options or a test have set up is left alone. */
  allow({ parts }: Deployment, address: Address): void {
    const login = addressesIn(process.env).find((one) => one.login !== null && isSame(one, address))?.login;
    // Sentinels would lose the nodes without a password of their own.
    if (!login || (login.username === 'default' && parts.nodes.nodes.length < parts.members.length)) return;
    for (const node of parts.nodes.nodes) {
      const server = node.state === 'running' ? node.instance.builtIn?.node : undefined;
      if (server === undefined) continue;
      const added = this.#added.get(server) ?? new Set();
      if (added.has(login.username)) continue;
      this.#added.set(server, added.add(login.username));
      const isSetUp =
        login.username === 'default'
          ? server.acl.authRequired
          : server.acl.users.some(({ name }) => name === toByteString(login.username));
      // If the node refuses, the client's own login fails and shows why.
      if (!isSetUp) pipelineOn(node, parts.pump, commandsFor(login)).catch(() => undefined);
    }
  }
}

function commandsFor({ username, password }: Login): string[][] {
  if (username !== 'default')
    return [['ACL', 'SETUSER', username, 'on', `>${password}`, '~*', '&*', '+@all']];
  return ['masterauth', 'requirepass'].map((directive) => ['CONFIG', 'SET', directive, password]);
}

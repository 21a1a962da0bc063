/** Makes the nodes accept the users and passwords that the environment gives for an address, as the real server does. */
import type { Deployment } from '../index.js';
import { addressKeyOf } from '../interception/addresses/address-book.js';
import {
  addressesInEnvironment,
  loginsInOwnVariables,
  type Variables,
} from '../interception/addresses/environment.js';
import { type Login, REDIS_PORT } from '../interception/addresses/urls.js';
import { variableRoleOf } from '../interception/addresses/variable-names.js';
import { pipelineOnNode } from '../kit/components/nodes/admin-commands.js';
import type { TestNode } from '../kit/components/nodes/test-node.js';
import { type Address, formatAddress, isSameAddress } from '../kit/routing-rules/hosts.js';
import { warnOnce } from '../runtime/warn-once.js';
import type { AccessControl } from '../server/commands/acl/access-control.js';
import type { Node } from '../server/node/node.js';
import { toByteString } from '../server/resp/byte-string.js';

interface Wanted extends Login {
  /** Clients without it are refused. */
  readonly isRequired: boolean;
  /** The Sentinels have users of their own, so they get only those that their variables name. */
  readonly isForSentinels?: boolean;
}

/** The addresses for which a user has got its passwords. It is null for a user that the options or a test have set up. */
type Added = Set<string> | null;

/** The passwords that a user of one process has got for an address. */
interface Grant {
  readonly kit: Deployment['kit'];
  readonly node: TestNode;
  readonly server: object;
  readonly address: Address;
  readonly name: string;
  readonly passwords: readonly string[];
}

export class EnvironmentLogins {
  /** By process, because a restart forgets them. Each user is added once, so that a test can change or delete it. */
  readonly #added = new WeakMap<object, Map<string, Added>>();
  /** The logins that each process has got for each address. */
  readonly #given = new WeakMap<object, Map<string, readonly [Address, readonly Wanted[]]>>();
  readonly #expected = new WeakMap<object, Map<string, Login>>();
  readonly #watched = new WeakSet<object>();
  /** Those of the latest test. */
  #grants: Grant[] = [];

  /** Call it before a connection to the address is accepted. A user that the options or a test have set up is left alone. */
  allow({ kit }: Deployment, address: Address, variables: Variables, isInTest: boolean): void {
    // Sentinels would lose the nodes without a password of their own.
    const mayRequire = kit.nodes.nodes.length === kit.members.length;
    const given: Wanted[] = [
      ...addressesInEnvironment(variables).flatMap(({ login, isCertain, ...named }) =>
        login !== null && isSameAddress(named, address)
          ? [{ ...login, isRequired: isCertain && mayRequire }]
          : [],
      ),
      ...loginsInOwnVariables(variables).map((login) => ({ ...login, isRequired: false })),
      ...(mayRequire ? [] : usersOfSentinelsIn(variables)),
    ];
    // A URL may have only the name, while the password is in a variable of its own.
    const hasPassword = (name: string): boolean =>
      given.some((one) => one.username === name && one.password !== '');
    const logins = given.filter(({ username, password }) => password !== '' || !hasPassword(username));
    if (logins.length === 0) this.#warnOfPassword(kit, address, variables);
    else this.#give(kit, address, logins, isInTest);
  }

  /** Accepts a login without requiring it. Its user is created only when it logs in, so that a test can still set that user up. */
  expect({ kit }: Pick<Deployment, 'kit'>, login: Login): void {
    if (kit.isStopped || login.password === '') return;
    this.#watchStarts(kit);
    this.#expected.set(kit, (this.#expected.get(kit) ?? new Map()).set(login.username, login));
    for (const node of kit.nodes.nodes)
      serverOf(node)?.acl.expectLogin(toByteString(login.username), toByteString(login.password));
  }

  /** A restarted or added node needs the logins of the others before any client connects, or it cannot replicate. */
  #watchStarts(kit: Deployment['kit']): void {
    if (this.#watched.has(kit)) return;
    this.#watched.add(kit);
    const share = (): void => {
      for (const login of this.#expected.get(kit)?.values() ?? []) this.expect({ kit }, login);
      const servers = kit.isStopped ? [] : kit.members.flatMap((node) => serverOf(node) ?? []);
      const given = new Map(servers.flatMap((server) => [...(this.#given.get(server) ?? [])]));
      for (const [address, logins] of given.values()) {
        const isOfTest = this.#grants.some((grant) => isSameAddress(grant.address, address));
        this.#give(kit, address, logins, isOfTest);
      }
    };
    // The node takes no commands while it emits the event.
    kit.log.onEvent(({ event }) => event.kind === 'started' && Promise.resolve().then(share));
  }

  #give(kit: Deployment['kit'], address: Address, logins: readonly Wanted[], isInTest: boolean): void {
    this.#watchStarts(kit);
    for (const node of kit.members) {
      const server = serverOf(node);
      if (server === undefined) continue;
      const added = this.#added.get(server) ?? new Map<string, Added>();
      this.#added.set(server, added);
      const isData = kit.nodes.nodes.includes(node);
      const usable = logins.filter(({ username, isForSentinels }) =>
        isForSentinels ? !isData : isData || username === 'default',
      );
      const commands = [...new Set(usable.map(({ username }) => username))].flatMap((name) => {
        const own = usable.filter(({ username }) => username === name);
        const addresses = added.get(name);
        const found =
          addresses === undefined
            ? commandsFor(server.acl, name, own)
            : furtherPasswords(server.acl, name, own, addresses, address);
        // A password that is only accepted may still become required.
        if (found !== null && addresses === undefined)
          added.set(name, found.length > 0 ? new Set([addressKeyOf(address)]) : null);
        const passwords = own.filter(({ isRequired }) => isRequired).map(({ password }) => password);
        if (isInTest && found?.length && passwords.length > 0)
          this.#grants.push({ kit, node, server, address, name, passwords });
        return found ?? [];
      });
      const given = this.#given.get(server) ?? new Map();
      if (commands.length > 0 || !given.has(addressKeyOf(address)))
        this.#given.set(server, given.set(addressKeyOf(address), [address, logins]));
      // If the node refuses, the client's own login fails and shows why.
      if (commands.length > 0) pipelineOnNode(node, kit.clockController, commands).catch(() => undefined);
    }
  }

  /**
   * Stops requiring the passwords that the latest test has brought, if the environment no longer has them. They are still accepted,
   * because a client of that test may reconnect.
   * @param isFinal the remaining ones stay.
   */
  withdraw(variables: Variables, isFinal: boolean): void {
    const named = this.#grants.length === 0 ? [] : addressesInEnvironment(variables);
    const isPresent = ({ address, name, passwords }: Grant): boolean =>
      named.some(
        (one) =>
          isSameAddress(one, address) &&
          one.login?.username === name &&
          passwords.includes(one.login.password),
      );
    for (const grant of this.#grants) if (!isPresent(grant)) this.#revoke(grant);
    this.#grants = isFinal ? [] : this.#grants.filter(isPresent);
  }

  #revoke({ kit, node, server: granter, address, name, passwords }: Grant): void {
    const server = kit.isStopped ? undefined : serverOf(node);
    const added = this.#added.get(granter);
    const addresses = added?.get(name);
    addresses?.delete(addressKeyOf(address));
    this.#given.get(granter)?.delete(addressKeyOf(address));
    if (server !== granter || name !== 'default' || addresses?.size !== 0) return;
    // The test has set a password of its own since then.
    if (!passwords.map(toByteString).includes(server.config.values.requirepass)) return;
    added?.delete(name);
    for (const password of passwords) server.acl.optionalPasswords.add(toByteString(password));
    pipelineOnNode(node, kit.clockController, requiring('')).catch(() => undefined);
  }

  #warnOfPassword({ members }: Deployment['kit'], address: Address, variables: Variables): void {
    const server = members.find(({ state }) => state === 'running')?.backendNode.builtIn?.node;
    const addresses = server?.acl.authRequired ? this.#added.get(server)?.get('default') : undefined;
    const [other] = addresses ?? [];
    if (other === undefined || addresses?.has(addressKeyOf(address))) return;
    const isNamed = addressesInEnvironment(variables).some(
      (named) => named.isCertain && isSameAddress(named, address),
    );
    if (isNamed || isSameAddress(address, { host: 'localhost', port: REDIS_PORT }))
      warnOnce(
        `The environment has a password for ${other} and none for ${formatAddress(address)}, but both lead to one server, which requires the password. To give each address a server of its own, add "redisTestCluster": { "servers": 2 } to package.json, or a higher number if there are more addresses.`,
      );
  }
}

function usersOfSentinelsIn(all: Variables): Wanted[] {
  const variables = Object.fromEntries(
    Object.entries(all).filter(([name]) => variableRoleOf(name)?.isOfSentinel),
  );
  return [
    ...addressesInEnvironment(variables).flatMap(({ login }) => login ?? []),
    ...loginsInOwnVariables(variables),
  ]
    .filter(({ username }) => username !== 'default')
    .map((login) => ({ ...login, isRequired: false, isForSentinels: true }));
}

function serverOf(node: TestNode): Node | undefined {
  return node.state === 'running' ? node.backendNode.builtIn?.node : undefined;
}

/** Two servers of the application may be one node here. Another password for a known address stays wrong. */
function furtherPasswords(
  acl: AccessControl,
  name: string,
  logins: readonly Wanted[],
  addresses: Added,
  address: Address,
): string[][] {
  const passwords = logins.filter(({ isRequired }) => isRequired).map(({ password }) => `>${password}`);
  const isOpen = name === 'default' ? !acl.authRequired : !acl.userOf(toByteString(name));
  if (passwords.length === 0 || isOpen || addresses === null || addresses.has(addressKeyOf(address)))
    return [];
  addresses.add(addressKeyOf(address));
  return [['ACL', 'SETUSER', name, ...passwords]];
}

function commandsFor(acl: AccessControl, name: string, logins: readonly Wanted[]): string[][] | null {
  const passwords = logins.map(({ password }) => `>${password}`);
  if (name !== 'default') {
    const user = toByteString(name);
    // One that reset() has kept for its clients gets only the passwords, because the test may have changed its rights.
    if (acl.userOf(user)) return acl.providedUsers.has(user) ? [['ACL', 'SETUSER', name, ...passwords]] : [];
    const rules = ['on', ...passwords, '~*', '&*', '+@all'];
    acl.providedUsers.set(user, rules.map(toByteString));
    return [['ACL', 'SETUSER', name, ...rules]];
  }
  if (acl.authRequired) return [];
  const required = logins.find(({ isRequired }) => isRequired)?.password;
  if (required === undefined) {
    for (const { password } of logins) acl.optionalPasswords.add(toByteString(password));
    return null;
  }
  const others = passwords.filter((rule) => rule !== `>${required}`);
  return [...requiring(required), ...(others.length === 0 ? [] : [['ACL', 'SETUSER', name, ...others]])];
}

/** @param password empty for none. */
function requiring(password: string): string[][] {
  return ['masterauth', 'requirepass'].map((directive) => ['CONFIG', 'SET', directive, password]);
}

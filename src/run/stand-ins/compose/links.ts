/**
 * Checks whether one service could reach another and authenticate there under Docker. The launcher would
 * otherwise connect their nodes despite such mistakes.
 */
import { createHash } from 'node:crypto';
import { isIP } from 'node:net';
import { describeValue, escapeControlCharacters } from '../../../base/arguments.js';
import { byteStringToBytes, toByteString } from '../../../server/resp/byte-string.js';
import { MIN_MASTERS, masterCountFor } from '../cluster-plan.js';
import { directiveValueIn, LOOPBACK_BIND_PATTERN } from '../images/server-mistakes.js';
import type { ClusterCreation } from './cluster-creation.js';
import { type ComposedServer, isSentinelLine } from './servers.js';
import type { Service } from './service.js';

/** Why a replica or a Sentinel would not work with the server that it follows; null if it would. */
export function whyCannotReachPrimary(follower: ComposedServer, primary: ComposedServer): string | null {
  const { service, lines, role, follows, image, lookedUp } = follower;
  const host = follows?.[0] ?? '';
  const noRoute = mistakeInRoute(service, host, primary);
  if (noRoute !== null) return noRoute;
  const name = escapeControlCharacters(primary.service.name);
  if (role === 'data') {
    const [user, password] = replicationLoginOf(follower);
    if (acceptsLogin(primary, user, password))
      return maySync(rulesOf(primary, user, password)) ? null : `its user may not run PSYNC on ${name}`;
    return password === ''
      ? `it has no masterauth, and ${name} needs a password`
      : `${name} does not accept its masterauth`;
  }
  const group = lines.find((line) => isSentinelLine(line, 'monitor'))?.args[1];
  const option = (one: string): string =>
    lines
      .findLast((line) => isSentinelLine(line, one) && (line.args.length === 2 || line.args[1] === group))
      ?.args.at(-1) ?? '';
  // Before Redis 6.2, Sentinel resolved hostnames without `resolve-hostnames yes`.
  const resolves = /^yes$/i.test(option('resolve-hostnames')) || (image.older ?? 7) < 6.2;
  if (!resolves && isIP(host) === 0 && !lookedUp.includes(host))
    return `it monitors the name ${describeValue(host)} without 'sentinel resolve-hostnames yes'`;
  // A wrong auth-pass is harmless if the primary needs none, because a Sentinel ignores the reply to AUTH.
  if (acceptsLogin(primary, '', '') || acceptsLogin(primary, option('auth-user'), option('auth-pass')))
    return null;
  return option('auth-pass') === ''
    ? `it has no 'sentinel auth-pass', and ${name} needs a password`
    : `${name} does not accept its 'sentinel auth-pass'`;
}

/** Returns why `redis-cli --cluster create` would fail under Docker, or null if the file shows no reason. */
export function whyClusterCreateFails(
  { by, addresses, password, replicas, isConfirmed }: ClusterCreation,
  nodes: readonly ComposedServer[],
): string | null {
  if (by === null) return null;
  const hasNames = addresses.some(([host]) => nodes.some(({ hosts }) => hosts.includes(host)));
  for (const [host, port] of addresses) {
    const named = nodes.filter(({ hosts }) => hosts.includes(host));
    const node = named.find(({ ports }) => ports.includes(port));
    if (node === undefined && (named.length > 0 || (hasNames && /^[a-z][\w-]*$/.test(host))))
      return `${describeValue(`${host}:${port}`)} is none of the nodes that were taken`;
    const noRoute = node === undefined ? null : mistakeInRoute(by, host, node);
    if (noRoute !== null) return noRoute;
  }
  const isLocked = (node: ComposedServer): boolean =>
    password !== null && !acceptsLogin(node, '', '') && !acceptsLogin(node, '', toByteString(password));
  const locked = nodes.find(isLocked);
  if (locked !== undefined)
    return `it does not have the password of ${escapeControlCharacters(locked.service.name)}`;
  const isOfRedis = !by.text('image')?.includes('valkey');
  if (isOfRedis && masterCountFor(Math.max(nodes.length, addresses.length), replicas) < MIN_MASTERS)
    return `redis-cli needs at least ${MIN_MASTERS} masters`;
  return isConfirmed ? null : 'nothing answers the question of redis-cli, so it needs --cluster-yes';
}

/** Returns the `masteruser` and `masterauth` with which a server authenticates to its primary. */
export function replicationLoginOf({ lines }: ComposedServer): [user: string, password: string] {
  const last = (ending: string): string =>
    directiveValueIn(lines, `primary${ending}`) || directiveValueIn(lines, `master${ending}`);
  return [last('user'), last('auth')];
}

function mistakeInRoute(
  from: Service,
  host: string,
  { service, hosts, networkOwner }: ComposedServer,
): string | null {
  if (from === service || from.name === networkOwner) return null;
  if (LOOPBACK_BIND_PATTERN.test(host) && !from.has('network_mode'))
    return `${describeValue(host)} is its own container, and not that of ${escapeControlCharacters(service.name)}`;
  const [own, other] = [from.networks, service.networks];
  if (!hosts.includes(host) || own === null || other === null) return null;
  return own.some((one) => other.includes(one))
    ? null
    : `it shares no network with ${escapeControlCharacters(service.name)}`;
}

/** Whether ACL rules allow replication. SYNC is enough, because a replica tries it if PSYNC is denied. */
function maySync(rules: readonly string[]): boolean {
  return ['psync', 'sync'].some((command) => {
    const applies = new RegExp(
      `^\\(?([-+](${command}|@(all|admin|slow|dangerous))|(all|no)commands|reset)\\)?$`,
      'i',
    );
    return /^[(+]|^all|\)$/i.test(rules.findLast((rule) => applies.test(rule)) ?? '');
  });
}

/**
 * Returns the ACL rules that apply to a login. Without a password no AUTH is sent, so the user is `default`.
 */
function rulesOf({ lines, aclFile }: ComposedServer, user: string, password: string): string[] {
  const name = (password !== '' && user) || 'default';
  const ofFile = toByteString(aclFile ?? '')
    .split('\n')
    .filter((line) => !line.trimStart().startsWith('#'))
    .map((line) => line.trim().split(/\s+/).slice(1));
  const users = [
    ...lines.filter((line) => line.name === 'user').map(({ args }) => args.flatMap((arg) => arg.split(' '))),
    ...ofFile,
  ];
  const required = directiveValueIn(lines, 'requirepass');
  const usual = name === 'default' ? ['', 'on', '+@all', required === '' ? 'nopass' : `>${required}`] : [];
  return (users.findLast(([one]) => one === name) ?? usual).slice(1);
}

export function acceptsLogin(server: ComposedServer, user: string, password: string): boolean {
  const rules = rulesOf(server, user, password);
  if (rules.findLast((rule) => /^(on|off)$/i.test(rule))?.toLowerCase() !== 'on') return false;
  // AUTH with one argument is an error for a default user without a password.
  if (/^nopass$/i.test(rules.findLast((rule) => /^(nopass$|[>#])/i.test(rule)) ?? ''))
    return password === '' || user !== '';
  const hash = createHash('sha256').update(byteStringToBytes(password)).digest('hex');
  return rules.includes(`>${password}`) || rules.includes(`#${hash}`);
}

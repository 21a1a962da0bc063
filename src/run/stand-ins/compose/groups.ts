/**
 * Groups the servers of a Compose file into deployments: servers with replicas, a Sentinel group and a
 * cluster.
 */
import { isDeepStrictEqual } from 'node:util';
import { describeValue, escapeControlCharacters } from '../../../base/arguments.js';
import type { SetupOptions } from '../../../project/options.js';
import type { ConfigLine, ConfigValue } from '../../../server/config/config.js';
import { quoteArgument } from '../../../server/config/quote-argument.js';
import { fromByteString } from '../../../server/resp/byte-string.js';
import { directiveValueIn, LOOPBACK_BIND_PATTERN } from '../images/server-mistakes.js';
import type { ClusterCreation, HostPortPair } from './cluster-creation.js';
import { whyCannotReachPrimary, whyClusterCreateFails } from './links.js';
import { type ComposedServer, isSentinelLine } from './servers.js';

export interface ServerGroup {
  readonly kind: 'server' | 'cluster' | 'sentinel';
  /** The data nodes of the group, in the same order as the `nodes` of its deployment. */
  readonly nodes: readonly [ComposedServer, ...ComposedServer[]];
  readonly sentinels: readonly ComposedServer[];
  readonly options: NonNullable<SetupOptions['server' | 'cluster' | 'sentinel']>;
}

/**
 * Matches the directives that the launcher sets itself: addresses, process files, replication and cluster
 * mode.
 */
const SET_BY_LAUNCHER =
  /^(port|bind|bind-source-addr|protected-mode|daemonize|supervised|pidfile|logfile|syslog-.*|unixsocket.*|tls-.*|aclfile|(replica|slave)(of|-announce-(ip|port))|cluster-(enabled|config-file|port|announce-.*|preferred-endpoint-type))$/;
/**
 * Matches the Sentinel settings that are not copied, because they describe runtime state or the container
 * network, or are passed as separate options.
 */
const NOT_COPIED =
  /^(monitor|down-after-milliseconds|failover-timeout|myid|.*-epoch|known-.*|announce-.*|resolve-hostnames|.*-script)$/i;
/** Redis's default for `save`. It is set explicitly, because the launcher's nodes save nothing by default. */
const USUAL_SAVE = '3600 1 300 100 60 10000';
const ACL_FILE = 'users.acl';

/** Reports a server that cannot be part of any deployment, with the reason. */
type Skip = (server: ComposedServer, why: string) => void;

/**
 * Groups the servers of a Compose file into deployments.
 * @param added the nodes that `--cluster add-node` joins, with null for an unknown address.
 */
export function groupServers(
  servers: readonly ComposedServer[],
  creation: ClusterCreation | undefined,
  added: readonly (HostPortPair | null)[],
  skip: Skip,
): ServerGroup[] {
  const mistakeOf = (server: ComposedServer): string | null => {
    const primary = primaryOf(server, servers);
    if (primary === undefined) return null;
    const [own, other] = [server, primary].map(({ lines }) => directiveValueIn(lines, 'requirepass'));
    const differs = server.role === 'data' && own !== '' && own !== other;
    return (
      whyCannotReachPrimary(server, primary) ??
      (differs
        ? `its password is not that of ${escapeControlCharacters(primary.service.name)}, and the nodes of a group share one`
        : null)
    );
  };
  const rootOf = (server: ComposedServer, depth = 0): ComposedServer | undefined => {
    if (server.follows === null) return server.role === 'data' ? server : undefined;
    if (mistakeOf(server) !== null) return undefined;
    const primary = primaryOf(server, servers);
    return primary === undefined || depth > servers.length ? undefined : rootOf(primary, depth + 1);
  };
  for (const server of servers.filter((one) => one.role !== 'cluster' && rootOf(one) === undefined))
    skip(
      server,
      server.follows === null
        ? 'its configuration monitors no primary'
        : (mistakeOf(server) ??
            `it follows ${describeValue(server.follows.join(':'))}, which is none of the primaries that were taken`),
    );
  const groups: ServerGroup[] = [];
  for (const primary of servers.filter((one) => rootOf(one) === one)) {
    const followers = servers.filter((one) => one !== primary && rootOf(one) === primary);
    const nodes = [primary, ...followers.filter(({ role }) => role === 'data')] as const;
    const sentinels = followers.filter(({ role }) => role === 'sentinel');
    if (groups.some(({ kind }) => kind === 'sentinel'))
      for (const one of sentinels.splice(0)) skip(one, 'the launcher has only one Sentinel group');
    const options = { ...optionsOf(nodes), replicas: nodes.length - 1, ...sentinelOptionsOf(sentinels) };
    groups.push({ kind: sentinels.length > 0 ? 'sentinel' : 'server', nodes, sentinels, options });
  }
  return [
    ...groups,
    ...clusterOf(
      servers.filter(({ role }) => role === 'cluster'),
      creation,
      added,
      skip,
    ),
  ];
}

function clusterOf(
  all: readonly ComposedServer[],
  creation: ClusterCreation | undefined,
  added: readonly (HostPortPair | null)[],
  skip: Skip,
): ServerGroup[] {
  const { replicas = 0, addresses = [] } = creation ?? {};
  const isAt = ({ hosts, ports, published }: ComposedServer, [host, port]: HostPortPair): boolean =>
    all.some((one) => one.hosts.includes(host))
      ? hosts.includes(host) && ports.includes(port)
      : published.includes(port);
  const listed = addresses.map((address) => all.find((one) => isAt(one, address)));
  // A script may compute the hosts for `--cluster create`, which leaves only the ports to match by. If
  // several addresses then match the same server, it is unknown which servers form the cluster.
  const isRepeated = new Set(listed).size < listed.length && addresses.some(([host]) => host === '');
  const isKnown = listed.length > 1 && !listed.includes(undefined) && !isRepeated;
  const [first, ...rest] = isKnown ? new Set(listed as ComposedServer[]) : all;
  if (first === undefined) return [];
  const nodes = [first, ...rest] as const;
  const addedNodes = added.map((address) => all.find((one) => address !== null && isAt(one, address)));
  for (const one of all.filter((server) => !nodes.includes(server)))
    skip(
      one,
      addedNodes.includes(one) || addedNodes.includes(undefined)
        ? 'the first --cluster create does not list it, and --cluster add-node is not run. List it there, with --cluster-replicas if it is a replica'
        : 'it is not part of the first cluster that the file creates, and the launcher has only one',
    );
  const masters = nodes.length / (1 + replicas);
  const mistake = creation === undefined ? null : whyClusterCreateFails(creation, nodes);
  if (mistake !== null) {
    for (const one of nodes)
      skip(one, `${escapeControlCharacters(creation?.by?.name ?? '')} cannot create the cluster: ${mistake}`);
    return [];
  }
  if (isKnown && new Set(listed).size < listed.length) {
    for (const one of nodes) skip(one, '--cluster create lists a node twice, which is not supported');
    return [];
  }
  if (Number.isInteger(masters))
    return [{ kind: 'cluster', nodes, sentinels: [], options: { ...optionsOf(nodes), masters, replicas } }];
  for (const one of nodes)
    skip(one, `${nodes.length} nodes cannot be divided into masters with ${replicas} replicas each`);
  return [];
}

/**
 * Returns the directives in which the servers of a group differ. All of them get the first server's values.
 */
export function differingDirectives({ nodes, sentinels }: ServerGroup): string[] {
  const names = [nodes, sentinels].flatMap(([first, ...rest]) => {
    const own = configOf(first?.lines ?? []);
    return rest.flatMap(({ lines, values }) => {
      const other = configOf(lines);
      // The parsed values are compared too, because one server may merely spell out a default.
      const hasSameValue = (name: string): boolean =>
        name in values && isDeepStrictEqual(Object(values)[name], Object(first?.values)[name]);
      return Object.keys({ ...own, ...other }).filter(
        (name) =>
          String(own[name]) !== String(other[name]) && !hasSameValue(name.replace('slave', 'replica')),
      );
    });
  });
  return [...new Set(names)].filter((name) => !/^(master|primary)(auth|user)$/.test(name));
}

/**
 * Finds the server that a replica or a Sentinel follows: at the loopback address of a shared network, by a name
 * within the file, or else by a published port on any other host.
 */
function primaryOf(follower: ComposedServer, servers: readonly ComposedServer[]): ComposedServer | undefined {
  if (follower.follows === null) return undefined;
  const [host, port] = follower.follows;
  const local = servers.find(
    ({ service, networkOwner, role, ports }) =>
      service !== follower.service &&
      networkOwner === follower.networkOwner &&
      role === 'data' &&
      ports.includes(port),
  );
  if (local !== undefined && LOOPBACK_BIND_PATTERN.test(host)) return local;
  const named = servers.filter(({ hosts }) => hosts.includes(host));
  const isOutside = named.length === 0 && /^localhost$|[.:]/.test(host);
  const data = (isOutside ? servers : named).filter(({ role }) => role === 'data');
  return data.find((one) => (isOutside ? one.published : one.ports).includes(port));
}

function optionsOf(nodes: ServerGroup['nodes']) {
  const [{ image, modules, lines, values, aclFile }] = nodes;
  const logins = nodes.flatMap((one) =>
    one.lines.filter(({ name }) => /^(master|primary)(auth|user)$/.test(name)),
  );
  const config = configOf([...logins, ...lines]);
  config['save'] ??= USUAL_SAVE;
  config['protected-mode'] = values['protected-mode'] ? 'yes' : 'no';
  // All nodes get `masterauth`, because the original primary has to authenticate too after a failover.
  if (nodes.length > 1 && config['requirepass'] && !config['masteruser'] && !config['primaryuser']) {
    delete config['primaryauth'];
    config['masterauth'] = config['requirepass'];
  }
  const acl = aclFile !== null && {
    config: { ...config, aclfile: ACL_FILE },
    files: { [ACL_FILE]: aclFile },
  };
  return { version: image.version, modules, config, ...acl };
}

function sentinelOptionsOf(sentinels: readonly ComposedServer[]) {
  const [first] = sentinels;
  if (first === undefined) return {};
  const [, name = '', , , quorum] = first.lines.find((line) => isSentinelLine(line, 'monitor'))?.args ?? [];
  const periodOf = (option: string): number =>
    Number(first.lines.findLast((line) => isSentinelLine(line, option) && line.args[1] === name)?.args[2]);
  const [downAfter, failoverTimeout] = [periodOf('down-after-milliseconds'), periodOf('failover-timeout')];
  const isOfOther = ({ name: directive, args }: ConfigLine): boolean =>
    directive === 'sentinel' && args.length > 2 && args[1] !== name;
  return {
    name: fromByteString(name),
    sentinels: sentinels.length,
    quorum: Math.min(Number(quorum), sentinels.length),
    ...(downAfter > 0 && { downAfter }),
    ...(failoverTimeout > 0 && { failoverTimeout }),
    sentinelConfig: configOf(first.lines.filter((line) => !isOfOther(line))),
  };
}

function configOf(lines: readonly ConfigLine[]): Record<string, ConfigValue> {
  const config: Record<string, string | string[]> = {};
  for (const { name, args } of lines) {
    if (SET_BY_LAUNCHER.test(name) || (name === 'sentinel' && NOT_COPIED.test(args[0] ?? 'myid'))) continue;
    const [words, before] = [args.map(fromByteString), [config[name] ?? []].flat()];
    if (/^(user|rename-command|sentinel)$/.test(name))
      config[name] = [...before, args.map((arg) => quoteArgument(arg)).join(' ')];
    else if (/^(save|client-output-buffer-limit)$/.test(name) && words.join('') !== '')
      config[name] = [...before, ...words.flatMap((word) => word.split(' '))].filter(Boolean);
    else config[name] = words.length === 1 ? (words[0] as string) : words;
  }
  return config;
}

/** The Redis servers that the containers of a Compose service would run. */

import { posix } from 'node:path';
import { describeValue, escapeControlCharacters } from '../../../base/arguments.js';
import { Config, type ConfigLine, type ConfigValues } from '../../../server/config/config.js';
import { ConfigError } from '../../../server/config/config-error.js';
import { type ModuleName, modulesOf } from '../../../server/modules/index.js';
import { termsFor } from '../../../server/releases/releases.js';
import { fromByteString, toByteString } from '../../../server/resp/byte-string.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';
import type { Image } from '../images/image.js';
import { moduleLoadedBy } from '../images/loaded-modules.js';
import { ignoredModuleArguments, moduleDirectivesOf } from '../images/module-arguments.js';
import { hostPathOf, MountedFiles } from '../images/mounted-files.js';
import {
  containerShellOf,
  readContainerConfig,
  ServerCommand,
  serverCommandOf,
} from '../images/server-command.js';
import { defaultProtectedMode, directiveValueIn } from '../images/server-mistakes.js';
import type { BuiltImage, Dockerfile } from './dockerfile.js';
import type { Service } from './service.js';
import type { NetworkOwner } from './shared-network.js';

export interface ComposedServer {
  readonly service: Service;
  readonly image: Image;
  readonly modules: readonly ModuleName[];
  /** The arguments of the server's modules that have no effect on the built-in modules. */
  readonly ignoredArguments: readonly string[];
  readonly role: 'data' | 'sentinel' | 'cluster';
  readonly lines: readonly ConfigLine[];
  readonly values: ConfigValues;
  /** The ports at which the server listens in its container, with and without TLS. */
  readonly ports: readonly number[];
  /** The host ports at which the server is published. */
  readonly published: readonly number[];
  /** The hostnames of the server. In a scaled service, only the first container gets them. */
  readonly hosts: readonly string[];
  /** The name of the service whose network the server uses, which is usually its own service. */
  readonly networkOwner: string;
  readonly hasTls: boolean;
  /** The hostnames that the start script has resolved to IP addresses. */
  readonly lookedUp: readonly string[];
  /** Whether the server daemonizes, so that its start script continues. */
  readonly isDaemon: boolean;
  /** The address of the primary that the server replicates, or monitors as a Sentinel. */
  readonly follows: readonly [host: string, port: number] | null;
  readonly aclFile: string | null;
  /** The paths of the RDB and AOF files in the container. The launcher's nodes do not load them. */
  readonly dataFiles: readonly string[];
}

const MAX_CLUSTER_NODES = 100;

/**
 * Returns the servers that a service runs. It throws UnsupportedContainer if the service cannot be emulated.
 */
export async function serversOf(
  service: Service,
  image: Image,
  dockerfile: Dockerfile | null,
  owner: NetworkOwner,
): Promise<ComposedServer[]> {
  const { scale } = service;
  const hook = ['pre_start', 'post_start'].find((key) => service.has(key));
  if (hook !== undefined) throw new UnsupportedContainer(`its ${hook} commands cannot be run`);
  const ofImage = new MountedFiles([], []);
  const built = await dockerfile?.apply(ofImage, (argv, state) => runInBuild(argv, state, image, ofImage));
  const files = service.newFiles(ofImage);
  const variables = [...(built?.variables ?? []), ...service.variables];
  const entrypoint = service.words('entrypoint');
  const start = {
    image,
    variables,
    folder: service.text('working_dir') ?? built?.folder,
    entrypoint: entrypoint ?? built?.entrypoint,
    command: service.words('command') ?? (entrypoint === undefined ? built?.command : undefined),
  };
  const commands =
    image.kind === 'grokzen' ? grokzenCommands(new Map(variables)) : [await serverCommandOf(start, files)];
  return commands.flatMap((command) => {
    const server = serverOf(service, image, command, files, owner);
    return Array.from({ length: scale }, (_, index) => ({
      ...server,
      hosts: index === 0 ? server.hosts : [],
      published: scale === 1 ? server.published : server.published.slice(index, index + 1),
    }));
  });
}

function runInBuild(
  command: string[],
  { variables, folder }: BuiltImage,
  image: Image,
  files: MountedFiles,
): Promise<number> {
  const shell = containerShellOf(
    { image, command, entrypoint: undefined, variables: [...variables], folder },
    files,
    {},
  );
  const print = (): void => undefined;
  return shell.run(command.map(toByteString), { stdin: '', isTty: false, print, printError: print });
}

function serverOf(
  service: Service,
  image: Image,
  command: ServerCommand,
  files: MountedFiles,
  owner: NetworkOwner,
): ComposedServer {
  const [{ version }, { isOnHost }, { startup }] = [image, owner, command];
  const missing = (path: string): never => {
    const source = hostPathOf(posix.resolve(command.folder, path), service.mounts);
    const place = source === null ? '' : ` (it would be ${escapeControlCharacters(source)})`;
    throw new UnsupportedContainer(
      `it reads ${describeValue(path)}, which is not a file in its volumes${place}`,
    );
  };
  try {
    const all = readContainerConfig(command, image, files, missing, isOnHost);
    const loaded = all.flatMap((line) => moduleLoadedBy(line, version) ?? []);
    const modules = [...new Set([...(startup.hasModules ? image.modules : []), ...loaded])];
    const lines = all
      .flatMap((line) => (line.name === 'loadmodule' ? moduleDirectivesOf(line) : line))
      .filter(({ name }) => name !== 'dir')
      .map((line) => (isOnHost ? line : seenFromOutside(line)));
    const { isSentinel } = command;
    const { values } = new Config(
      [defaultProtectedMode(image, command), ...lines],
      version,
      isSentinel,
      modulesOf(version, modules),
    );
    const ports = [values.port, values['tls-port']].filter((port) => port !== 0);
    if (values.daemonize && !startup.isFollowed)
      throw new UnsupportedContainer("with 'daemonize yes' its container exits at once");
    const [, , ...monitored] = lines.find((line) => isSentinelLine(line, 'monitor'))?.args ?? [];
    const primary = lines.findLast(({ name }) => /^(replica|slave)of$/.test(name))?.args ?? [];
    const [host, port] = isSentinel ? monitored : primary;
    const folder = posix.resolve(command.folder, all.findLast(({ name }) => name === 'dir')?.args[0] ?? '');
    if (values['tls-port'] !== 0)
      for (const name of ['tls-cert-file', 'tls-key-file', 'tls-ca-cert-file']) {
        const given = fromByteString(directiveValueIn(lines, name));
        const path = posix.resolve(folder, given);
        if (given === '' && name !== 'tls-ca-cert-file')
          throw new UnsupportedContainer(`it has a tls-port but no ${name}`);
        // A TLS file in a volume is not reported as missing, because another service may create it.
        if (given !== '' && !files.isInVolume(path) && files.read(path) === null) missing(path);
      }
    const acl = values.aclfile === '' ? null : posix.resolve(folder, fromByteString(values.aclfile));
    const mappings = owner.isCutOff ? [] : [...service.ports, ...owner.ports];
    const published = mappings.flatMap((one) => (ports.includes(one.container) ? one.host : []));
    return {
      ...{ service, image, modules, lines, ports, hasTls: values['tls-port'] !== 0 },
      hosts: [...new Set([...service.hosts, ...owner.hosts])],
      networkOwner: owner.name,
      values,
      ignoredArguments: ignoredModuleArguments(all),
      lookedUp: startup.lookedUp,
      isDaemon: values.daemonize,
      role: isSentinel ? 'sentinel' : values['cluster-enabled'] ? 'cluster' : 'data',
      published: isOnHost ? ports : [...new Set(published)],
      follows: Number(port) > 0 ? [String(host).toLowerCase(), Number(port)] : null,
      aclFile: acl === null ? null : fromByteString(files.read(acl) ?? missing(acl)),
      dataFiles: isSentinel ? [] : dataFilesIn(files, folder, image, values),
    };
  } catch (cause) {
    if (!(cause instanceof ConfigError)) throw cause;
    throw new UnsupportedContainer(`its server would not start: ${fromByteString(cause.message)}`, { cause });
  }
}

/** Finds the data files that the real server would load, and RDB files that are mounted or copied elsewhere. */
function dataFilesIn(files: MountedFiles, folder: string, image: Image, values: ConfigValues): string[] {
  const { dbfilename, appendonly, appendfilename, appenddirname } = values;
  const aofNames = appendonly ? [appendfilename, `${appenddirname}/${appendfilename}.manifest`] : [];
  const ofBitnami = image.kind.startsWith('bitnami') ? [`/bitnami/${termsFor(image.version).name}/data`] : [];
  const paths = [folder, ...ofBitnami].flatMap((one) =>
    [dbfilename, ...aofNames].map((name) => posix.join(one, fromByteString(name))),
  );
  const elsewhere = files.targets.filter((path) => path.endsWith('.rdb'));
  return [...new Set([...paths, ...elsewhere])].filter((path) => files.has(path));
}

/**
 * Changes `local` to `no` in directives such as enable-debug-command. The clients of a container are never
 * local, but those of the launcher always are.
 */
function seenFromOutside(line: ConfigLine): ConfigLine {
  const isLocal =
    /^enable-(debug-command|module-command|protected-configs)$/.test(line.name) &&
    /^local$/i.test(line.args[0] ?? '');
  return isLocal ? { ...line, args: ['no'] } : line;
}

export function isSentinelLine({ name, args }: ConfigLine, option: string): boolean {
  return name === 'sentinel' && args[0]?.toLowerCase() === option;
}

/**
 * Returns a command for each node of the image grokzen/redis-cluster, which runs all of them in one
 * container. https://github.com/Grokzen/docker-redis-cluster
 */
function grokzenCommands(variables: ReadonlyMap<string, string>): ServerCommand[] {
  if (variables.get('SENTINEL') === 'true')
    throw new UnsupportedContainer('it runs Sentinels beside its cluster');
  const number = (name: string, usual: number): number => Number(variables.get(name) || usual);
  const length = number('MASTERS', 3) * (1 + number('SLAVES_PER_MASTER', 1));
  if (!(length >= 1 && length <= MAX_CLUSTER_NODES))
    throw new UnsupportedContainer(`its cluster would have ${length} nodes`);
  const standalone = variables.get('STANDALONE') === 'true' ? 2 : number('STANDALONE', 0) || 0;
  if (!(standalone >= 0 && standalone <= MAX_CLUSTER_NODES))
    throw new UnsupportedContainer(`it would have ${standalone} standalone servers`);
  return Array.from({ length: length + standalone }, (_, index) => {
    const ofCluster = index < length ? ['--cluster-enabled', 'yes', '--cluster-node-timeout', '5000'] : [];
    return new ServerCommand(['--port', String(number('INITIAL_PORT', 7000) + index), ...ofCluster], '/');
  });
}

/**
 * Decides whether a container of Testcontainers can be emulated. Each option is applied, is reported as
 * having no effect, or sends the container to Docker.
 */
import { describeValue } from '../../../base/arguments.js';
import { ConfigError } from '../../../server/config/config-error.js';
import { toByteString } from '../../../server/resp/byte-string.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';
import { CONTAINER_NAME, type Image } from '../images/image.js';
import { ignoredModuleArguments } from '../images/module-arguments.js';
import { type Mount, MountedFiles } from '../images/mounted-files.js';
import {
  type ContainerStart,
  containerShellOf,
  readContainerConfig,
  serverCommandOf,
} from '../images/server-command.js';
import type { ContainerCreateOptions, ContainerRequest } from '../member/calls.js';

const APPLIED = new Set(
  'Image name Hostname Entrypoint Cmd Env WorkingDir Labels Healthcheck ExposedPorts HostConfig Binds Tmpfs PortBindings AutoRemove NetworkMode LogConfig'.split(
    ' ',
  ),
);
/**
 * Maps the Docker API fields that no Redis client can observe to the Testcontainers methods that set them.
 */
const WITHOUT_EFFECT: Readonly<Record<string, string>> = {
  platform: 'withPlatform',
  User: 'withUser',
  Ulimits: 'withUlimits',
  SecurityOpt: 'withSecurityOpt',
  CapAdd: 'withAddedCapabilities',
  CapDrop: 'withDroppedCapabilities',
  Privileged: 'withPrivilegedMode',
  IpcMode: 'withIpcMode',
  ShmSize: 'withSharedMemorySize',
  Memory: 'withResourcesQuota',
  NanoCpus: 'withResourcesQuota',
  ExtraHosts: 'withExtraHosts',
  copyUIDGID: 'withCopyToContainerOptions',
  noOverwriteDirNonDir: 'withCopyToContainerOptions',
};

export function containerStartOf(
  image: Image,
  { Entrypoint, Cmd, Env, WorkingDir }: ContainerCreateOptions,
): ContainerStart {
  return { image, entrypoint: Entrypoint, command: Cmd, variables: parseEnvPairs(Env), folder: WorkingDir };
}

export function parseEnvPairs(pairs: readonly string[] = []): [string, string][] {
  return pairs.map((pair) => pair.split(/=(.*)/s, 2)).map(([name = '', value = '']) => [name, value]);
}

/** Returns the command line of a container's health check, or an empty list if it has none. */
export function healthCheckOf({ Healthcheck }: ContainerCreateOptions): readonly string[] {
  const [kind, ...words] = Healthcheck?.Test ?? [];
  return kind === 'CMD-SHELL' ? ['sh', '-c', words.join(' ')] : kind === 'CMD' ? words : [];
}

/**
 * Throws UnsupportedContainer if a container cannot be emulated.
 * @returns the names of the Testcontainers methods and module arguments that will have no effect.
 */
export async function checkContainer(
  image: Image,
  { options, copies, texts, scripts, needs }: ContainerRequest,
  binds: readonly Mount[],
): Promise<string[]> {
  if (needs !== null) throw new UnsupportedContainer(needs);
  if (options.name && !CONTAINER_NAME.test(options.name))
    throw new UnsupportedContainer(`${describeValue(options.name)} is no valid name of a container`);
  if (image.kind === 'grokzen' || image.kind === 'bitnami-cluster')
    throw new UnsupportedContainer(
      'its image sets up a whole cluster. The option cluster gives a built-in one',
    );
  const fields = Object.entries({ ...options, ...options.HostConfig })
    .filter(([name, value]) => value !== undefined && value !== null && !APPLIED.has(name))
    .map(([name]) => name);
  const unknown = fields.find((name) => !Object.hasOwn(WITHOUT_EFFECT, name));
  if (unknown !== undefined)
    throw new UnsupportedContainer(`it sets Docker's option ${describeValue(unknown)}`);

  const files = new MountedFiles([...binds, ...copies]);
  for (const [path, text] of Object.entries(texts)) files.write(path, toByteString(text));
  const start = containerStartOf(image, options);
  const command = await serverCommandOf(start, files);
  const shell = containerShellOf(start, files, { 'redis-cli': () => 0, 'valkey-cli': () => 0 });
  const [program, flag, script] = healthCheckOf(options);
  for (const one of [...scripts, (flag === '-c' ? script : program) ?? '']) shell.assertCanRun(one);
  const ignored = fields.map((name) => `${WITHOUT_EFFECT[name]}()`);
  try {
    // Treat a missing configuration file as empty, because Testcontainers may still copy it into the
    // container in a tar archive. If the file never arrives, the server fails when it starts.
    const lines = readContainerConfig(command, image, files, () => '');
    const last = (name: string): string => lines.findLast((line) => line.name === name)?.args[0] ?? '';
    if (last('unixsocket') !== '') throw new UnsupportedContainer('its server listens on a Unix socket');
    if (last('daemonize').toLowerCase() === 'yes') throw new UnsupportedContainer('its server daemonizes');
    ignored.push(...ignoredModuleArguments(lines).map((name) => `the module argument ${name}`));
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
  }
  return [...new Set(ignored)];
}

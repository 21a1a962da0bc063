/** Follows the entrypoint and the command of a container up to the start of its server, and reads that server's configuration. */
import { posix } from 'node:path';
import { describeValue } from '../../../base/arguments.js';
import type { ConfigLine } from '../../../server/config/config.js';
import { parseCommandLine, parseConfigFile } from '../../../server/config/config-file.js';
import { releaseTitleOf } from '../../../server/releases/releases.js';
import { fromByteString, toByteString } from '../../../server/resp/byte-string.js';
import { Shell } from '../../../shell/interpreter.js';
import type {
  ContainerFiles,
  EmulatedProgram,
  ShellEnvironment,
  StdioStreams,
} from '../../../shell/tools.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';
import { bitnamiArguments } from './bitnami.js';
import type { Image } from './image.js';
import { moduleLoadedBy, moduleOfFile } from './loaded-modules.js';
import { stackModuleFlags } from './module-arguments.js';
import { assertServerReachable } from './server-mistakes.js';

export interface ContainerStart {
  readonly image: Image;
  readonly entrypoint: readonly string[] | undefined;
  readonly command: readonly string[] | undefined;
  readonly variables: readonly (readonly [string, string])[];
  readonly folder: string | undefined;
}

/** What the container's entrypoint and scripts have done before they start the server. */
interface Startup {
  /**
   * Whether the image's modules are loaded. It is false if the entrypoint or command that does so was
   * replaced.
   */
  readonly hasModules: boolean;
  /** Whether the start script has further commands after the server. */
  readonly isFollowed: boolean;
  /** The hostnames that the script has resolved. Each is used in place of its IP address. */
  readonly lookedUp: readonly string[];
  /** The text that is piped to the server, which `redis-server -` reads as its configuration. */
  readonly stdin: string;
}

export class ServerCommand {
  /** The arguments of redis-server. */
  readonly argv: readonly string[];
  /** The server's working directory in the container. */
  readonly folder: string;
  readonly startup: Startup;

  constructor(argv: readonly string[], folder: string, startup: Partial<Startup> = {}) {
    this.startup = { hasModules: true, isFollowed: false, lookedUp: [], stdin: '', ...startup };
    this.argv = argv;
    this.folder = folder;
  }

  get isSentinel(): boolean {
    return this.argv.includes('--sentinel');
  }
}

export const DATA_FOLDER = '/data';
const ENTRYPOINT = 'docker-entrypoint.sh';
/** The limit on the configuration files that are read, which stops an endless chain of `include`. */
const MAX_INCLUDES = 100;

/**
 * The programs with which start scripts wait for other services. They succeed at once, because all are ready.
 */
const WAITS: Readonly<Record<string, EmulatedProgram>> = {
  ...Object.fromEntries(['sleep', 'ping', 'nc', 'nslookup'].map((name) => [name, () => 0])),
  'redis-cli': ping,
  'valkey-cli': ping,
};

function ping(args: readonly string[], { print }: StdioStreams): number {
  if (args.at(-1)?.toLowerCase() !== 'ping')
    throw new UnsupportedContainer('it sends commands to another server');
  print('PONG\n');
  return 0;
}

const missing =
  (name: string): EmulatedProgram =>
  (_, { printError }) => {
    printError(`${name}: not found\n`);
    return 127;
  };

export function containerShellOf(
  start: ContainerStart,
  files: ContainerFiles,
  programs: Record<string, EmulatedProgram>,
): Shell {
  const variables = start.variables.map(([name, value]) => [name, toByteString(value)] as const);
  return new Shell(files, variables, start.folder || DATA_FOLDER, {
    ...programs,
    ...(start.image.isAlpine && { bash: missing('bash') }),
    ...(!start.image.version.startsWith('valkey') && { 'valkey-cli': missing('valkey-cli') }),
  });
}

/**
 * Runs a container's entrypoint until it starts a server, and returns that server's command line.
 * @param files the container's files, which its scripts may change.
 * @throws UnsupportedContainer
 */
export async function serverCommandOf(start: ContainerStart, files: ContainerFiles): Promise<ServerCommand> {
  const { image } = start;
  if (image.mistake !== undefined) throw new UnsupportedContainer(image.mistake);
  const lookedUp: string[] = [];
  const serve =
    (
      argvOf: (args: readonly string[], shell: ShellEnvironment) => readonly string[],
      hasModules = true,
    ): EmulatedProgram =>
    (args, { isFollowed = false, stdin }, shell) => {
      const startup = { hasModules, isFollowed, lookedUp, stdin };
      throw new ServerCommand(argvOf(args, shell).map(fromByteString), shell.folder, startup);
    };
  const words = (shell: ShellEnvironment, name: string): string[] =>
    shell.variables.get(name)?.match(/\S+/g) ?? [];
  const stack = serve((args, shell) => [
    ...(files.read('/redis-stack.conf') === null
      ? []
      : ['/redis-stack.conf', '--protected-mode', 'no', '--daemonize', 'no']),
    ...stackModuleFlags((name) => words(shell, name)),
    // Quotes in REDIS_ARGS are kept, because the image's script only splits that variable at white space.
    ...words(shell, 'REDIS_ARGS'),
    ...args,
  ]);
  const ofBitnami = serve((args, shell) => [...bitnamiArguments(image, shell), ...args]);
  const replaced = replacedEntrypoint(start, files);
  const argv = replaced ?? argvOf(start);
  const hasOwnEntrypoint = replaced === null && isOwnEntrypoint(start);
  const keepsModules =
    image.loader === 'command'
      ? start.entrypoint === undefined && !start.command?.length
      : image.loader === 'entrypoint' && hasOwnEntrypoint && /(^|\/)redis-server$/.test(argv[0] ?? '');
  const [server, sentinel] = [
    serve((args) => args, keepsModules),
    serve((args) => [...args, '--sentinel'], false),
  ];
  // The image's entrypoint is also available as a program, because a custom script may call it.
  const entrypoint: EmulatedProgram = (args, streams, shell) => {
    const [program = '', ...rest] = withServer(args);
    return /(^|\/)redis-server$/.test(program) && image.loader === 'entrypoint'
      ? serve(() => rest)(rest, streams, shell)
      : shell.run([program, ...rest], streams);
  };
  const shell = containerShellOf(start, files, {
    'redis-server': server,
    'redis-sentinel': sentinel,
    ...(image.version.startsWith('valkey') && { 'valkey-server': server, 'valkey-sentinel': sentinel }),
    [ENTRYPOINT]: entrypoint,
    ...WAITS,
    // The emulated getent prints the hostname in place of its IP address.
    getent([, name = ''], { print }) {
      lookedUp.push(name.toLowerCase());
      print(`${name} ${name}\n`);
      return 0;
    },
    ...(image.kind === 'stack' && { 'entrypoint.sh': stack, 'redis-stack-server': serve((args) => args) }),
    ...(image.kind.startsWith('bitnami') && { 'run.sh': ofBitnami }),
  });
  if (argv[0]?.includes('/')) assertExecutable(shell.pathOf(argv[0]), files);
  let errors = '';
  const printError = (text: string): void => {
    errors += text;
  };
  try {
    await shell.run(argv.map(toByteString), { stdin: '', isTty: false, print: () => undefined, printError });
  } catch (thrown) {
    if (thrown instanceof ServerCommand) return thrown;
    throw thrown;
  }
  throw new UnsupportedContainer(
    `its command starts no server${errors === '' ? '' : ` (${describeValue(errors.trim())})`}`,
  );
}

/**
 * Throws if Docker could not execute a container's first program. Later programs are not checked, because a
 * script may repair them first.
 */
function assertExecutable(path: string, files: ContainerFiles): void {
  if (files.isExecutable?.(path) === false)
    throw new UnsupportedContainer(`its script ${describeValue(path)} is not executable`);
  if (/^#!.*\r\n/.test(files.read(path) ?? ''))
    throw new UnsupportedContainer(`its script ${describeValue(path)} has Windows line endings`);
}

/**
 * Returns the container's command line if the user has supplied a custom docker-entrypoint.sh, and otherwise
 * null. That file is then interpreted like any other script.
 */
function replacedEntrypoint(
  { image, entrypoint, command = [], folder }: ContainerStart,
  files: ContainerFiles,
): string[] | null {
  const [program = '', ...args] = entrypoint ?? (image.kind === 'official' ? [ENTRYPOINT] : []);
  const path = posix.resolve(program.includes('/') ? folder || DATA_FOLDER : '/usr/local/bin', program);
  if (posix.basename(path) !== ENTRYPOINT || files.read(path) === null) return null;
  // Setting an entrypoint removes the command of the image.
  return [path, ...args, ...(entrypoint === undefined && command.length === 0 ? ['redis-server'] : command)];
}

function isOwnEntrypoint({ entrypoint }: ContainerStart): boolean {
  return entrypoint === undefined || /^(.*\/)?docker-entrypoint\.sh$/.test(entrypoint.join(' '));
}

/**
 * Prepends redis-server to a command that begins with a flag or a .conf file, as the image's entrypoint does.
 */
function withServer(command: readonly string[]): readonly string[] {
  return /^-|\.conf$|^$/.test(command[0] ?? '') ? ['redis-server', ...command] : command;
}

function argvOf(start: ContainerStart): readonly string[] {
  const { image, entrypoint = [], command = [], variables } = start;
  if (!isOwnEntrypoint(start)) return [...entrypoint, ...command];
  if (image.kind !== 'official')
    return command.length > 0 ? command : [image.kind === 'stack' ? '/entrypoint.sh' : 'run.sh'];
  const flags = image.version.startsWith('valkey') ? new Map(variables).get('VALKEY_EXTRA_FLAGS') : undefined;
  return [...withServer(command), ...(flags?.match(/\S+/g) ?? [])];
}

/**
 * Reads and checks the configuration of a container's server.
 * @param onMissing returns the text to use for a file that the container lacks.
 * @param isOnHost whether the container uses the host network, so that its clients are local.
 * @throws UnsupportedContainer, ConfigError
 */
export function readContainerConfig(
  command: ServerCommand,
  image: Image,
  files: ContainerFiles,
  onMissing: (path: string) => string,
  isOnHost = false,
): ConfigLine[] {
  const [{ argv, folder }, { version }] = [command, image];
  let count = 0;
  const read = (path: string): string => {
    if (++count > MAX_INCLUDES)
      throw new UnsupportedContainer('its configuration files include each other without end');
    return files.read(posix.resolve(folder, path)) ?? onMissing(path);
  };
  const { file, readsStdin, options } = parseCommandLine(argv);
  const text = `${file === null ? '' : read(file)}${readsStdin ? command.startup.stdin : ''}\n${options}`;
  const lines = parseConfigFile(text, (path) => [read(fromByteString(path))], version);
  for (const line of lines.filter(({ name }) => name === 'loadmodule')) {
    const [path = ''] = line.args;
    const release =
      moduleOfFile(path) === undefined ? '' : `, which the built-in ${releaseTitleOf(version)} cannot have`;
    if (moduleLoadedBy(line, version) === undefined)
      throw new UnsupportedContainer(`it loads the module ${describeValue(path)}${release}`);
    if (image.modules.length === 0) read(fromByteString(path));
  }
  assertServerReachable({ command, image, files, lines, isOnHost, file });
  return lines;
}

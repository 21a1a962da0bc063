/**
 * Runs the commands of exec() and health checks in an emulated container, where redis-cli connects in memory.
 */
import { RedisTestClusterError } from '../../../base/error.js';
import type { ClockController } from '../../../server/io/clock-controller.js';
import { byteStringToBytes, bytesToByteString, toByteString } from '../../../server/resp/byte-string.js';
import type { NodeProcess } from '../../../server/virtual-network/node-process.js';
import type { ContainerFiles, EmulatedProgram, StdioStreams } from '../../../shell/tools.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';
import { type ContainerStart, containerShellOf } from '../images/server-command.js';
import { UnsupportedCliFeature } from './cli-arguments.js';
import type { CliConnection } from './cli-session.js';
import { redisCli } from './redis-cli.js';

export interface ExecContext {
  readonly start: ContainerStart;
  readonly files: ContainerFiles;
  readonly clockController: ClockController;
  /** Whether anything listens at this port of the container. */
  listensAt(port: number): boolean;
  serverAt(host: string, port: number): NodeProcess | undefined;
}

/**
 * Matches the three commands with which Testcontainers checks a port. The first has the port in hexadecimal.
 */
const PORT_CHECK =
  /^cat \/proc\/net\/tcp.* :([\da-f]{4})$|^(?:nc -vz -w 1 localhost |<\/dev\/tcp\/localhost\/)(\d+)$/i;

/**
 * Runs a command in an emulated container, and returns its exit code.
 * @throws RedisTestClusterError UNSUPPORTED
 */
export async function execInContainer(
  context: ExecContext,
  argv: readonly string[],
  streams: StdioStreams,
): Promise<number> {
  const [isPortCheck, hex, decimal] = PORT_CHECK.exec(argv[2] ?? '') ?? [];
  if (isPortCheck)
    return context.listensAt(hex === undefined ? Number(decimal) : Number.parseInt(hex, 16)) ? 0 : 1;
  const cli: EmulatedProgram = (args, { stdin, ...output }, shell) =>
    redisCli(args, {
      ...output,
      version: context.start.image.version,
      password: shell.variables.get('REDISCLI_AUTH') ?? shell.variables.get('VALKEYCLI_AUTH'),
      // An unsupported feature throws, because few callers of exec() check the exit code.
      throwsIfUnsupported: true,
      readInput: () => stdin,
      readFile: (path) => shell.files.read(shell.pathOf(path)),
      connect({ host, port, socket }, onData, onClose) {
        const server = socket === null ? context.serverAt(host, port) : undefined;
        return Promise.resolve(
          server === undefined
            ? 'Connection refused'
            : connectTo(server, context.clockController, onData, onClose),
        );
      },
    });
  try {
    const shell = containerShellOf(context.start, context.files, { 'redis-cli': cli, 'valkey-cli': cli });
    return await shell.run(argv.map(toByteString), streams);
  } catch (error) {
    if (!(error instanceof UnsupportedContainer || error instanceof UnsupportedCliFeature)) throw error;
    throw cannotRun(error);
  }
}

function cannotRun(cause: UnsupportedContainer | UnsupportedCliFeature): RedisTestClusterError {
  const message = `The stand-in for this container cannot run the command, because ${cause.message}. It has redis-cli and a small shell. For a real container, use redis-test-cluster run --no-stand-ins.`;
  return new RedisTestClusterError(
    'UNSUPPORTED',
    cause instanceof UnsupportedCliFeature ? cause.message : message,
    {
      cause,
    },
  );
}

function connectTo(
  server: NodeProcess,
  clockController: ClockController,
  onData: (bytes: string) => void,
  onClose: () => void,
): CliConnection {
  const noticed = (run: () => void): void => {
    clockController.traffic++;
    run();
  };
  const session = server.acceptClient({
    remoteAddress: '127.0.0.1:0',
    localAddress: `127.0.0.1:${server.options.port}`,
    write: (bytes) => noticed(() => onData(typeof bytes === 'string' ? bytes : bytesToByteString(bytes))),
    end: () => noticed(onClose),
    destroy: () => noticed(onClose),
  });
  const input = (run: () => void): void => clockController.input(() => server.deliver(run, session));
  return {
    write: (bytes) => input(() => session.receive(byteStringToBytes(bytes))),
    close: () => input(() => session.onConnectionClosed()),
  };
}

/**
 * The requests that a process sends to the launcher for stand-in servers and containers. Each call has its
 * own connection, which carries the request, any events, and the result. Closing it ends the call.
 */
import { connect } from 'node:net';
import { RedisTestClusterError } from '../../../base/error.js';
import { JsonLinesConnection } from '../../../server/io/json-lines.js';
import type { RedisVersion } from '../../../server/releases/releases.js';
import { launcherSocketPath } from '../../member/protocol.js';

/** The fields of Docker's "create a container" that have an effect. https://docs.docker.com/reference/api/engine/ */
export interface ContainerCreateOptions {
  readonly Image: string;
  readonly name?: string;
  readonly Hostname?: string;
  readonly Entrypoint?: readonly string[];
  readonly Cmd?: readonly string[];
  readonly Env?: readonly string[];
  readonly WorkingDir?: string;
  readonly Labels?: Readonly<Record<string, string>>;
  /** The container's health check. Durations are in nanoseconds, and 0 selects Docker's default. */
  readonly Healthcheck?: {
    readonly Test?: readonly string[];
    readonly Interval?: number;
    readonly Retries?: number;
    readonly StartPeriod?: number;
  };
  readonly HostConfig: {
    readonly Binds?: readonly string[];
    readonly Tmpfs?: Readonly<Record<string, string>>;
    readonly PortBindings?: Readonly<Record<string, readonly { readonly HostPort?: string }[]>>;
  };
}

export interface ContainerRequest {
  readonly options: ContainerCreateOptions;
  /** The files and folders that will be copied into the container. */
  readonly copies: readonly { readonly source: string; readonly target: string; readonly mode?: number }[];
  /** The texts that will be copied into the container, keyed by their target paths. */
  readonly texts: Readonly<Record<string, string>>;
  /** The shell commands that the container's wait strategy will run. */
  readonly scripts: readonly string[];
  /** The reason why the container needs real Docker, if the requesting process already knows one. */
  readonly needs: string | null;
}

/** A request to run the server of a spawned program such as redis-server or valkey-sentinel. */
export interface ServerRequest {
  /** An image name such as `redis:7.2`, which selects the release. */
  readonly image: string;
  /** Whether the server imitates a build from source, which lacks the modules of `image`. */
  readonly lacksModules: boolean;
  readonly argv: readonly string[];
  readonly folder: string;
  readonly stdin: string;
  /**
   * Whether the server logs that it reads its configuration from standard input, as `redis-server -` does. It
   * is false if the `stdin` field is unused, or holds the text of a shell's `<(…)` argument.
   */
  readonly announcesStdin: boolean;
  readonly pid: number;
  readonly umask: number;
  readonly isTty: boolean;
  /** Whether the requesting process is the detached copy that `daemonize yes` has started. */
  readonly isDaemon: boolean;
}

/**
 * An event that the launcher sends during a call. Its strings are latin1, with one character for each byte.
 */
export interface CallEvent {
  readonly stdout?: string;
  readonly stderr?: string;
  /** Set once the server accepts connections. */
  readonly isUp?: true;
  /** What follows the name of the program in the list of processes. */
  readonly title?: string;
}

interface Id {
  readonly id: string;
}

/** The request and result types of each call to the launcher. */
export interface LauncherCalls {
  /** Returns the launcher's pid, and the pid of the spawned server at each port. */
  holders: [object, { launcher: number; holders: Record<string, number> }];
  /** Runs a server and returns its exit code. The caller may send `{ signal }` messages meanwhile. */
  serve: [ServerRequest, number | 'daemonize'];
  /** Records the use of a stand-in program, and returns the Redis release that it emulates. */
  release: [{ readonly program: string; readonly image: string }, RedisVersion];
  /** Returns whether a container can be emulated. If it cannot, the launcher prints the reason. */
  accepts: [ContainerRequest, boolean];
  create: [ContainerCreateOptions, string];
  /** The ids of the containers that have all these `name=value` labels. */
  find: [{ readonly labels: readonly string[] }, string[]];
  inspect: [Id, object];
  start: [Id, null];
  stop: [Id & { readonly seconds: number }, null];
  signal: [Id & { readonly signal: string }, null];
  pause: [Id & { readonly isPaused: boolean }, null];
  remove: [Id, null];
  /** Sends the container's log as events. With `follows`, the call lasts until the container stops. */
  logs: [Id & { readonly sinceMs: number; readonly tail: number; readonly follows: boolean }, null];
  exec: [
    Id & Pick<ContainerCreateOptions, 'Cmd' | 'Env' | 'WorkingDir'> & { readonly Tty?: boolean },
    number,
  ];
  /** Copies the content of a folder of this machine to a path in the container. */
  copy: [Id & { readonly source: string; readonly target: string }, null];
  /** Where a file of the container is on this machine. */
  locate: [Id & { readonly path: string }, string];
}

export type LauncherResponse =
  | { readonly event: CallEvent }
  | { readonly result: unknown }
  | { readonly error: Pick<RedisTestClusterError, 'code' | 'message'> };

export interface LauncherCall<Result> {
  readonly line: JsonLinesConnection;
  readonly result: Promise<Result>;
}

export function standInSocketPath(folder: string): string {
  return `${launcherSocketPath(folder)}-stand-ins`;
}

export function callLauncher<Name extends keyof LauncherCalls>(
  folder: string,
  name: Name,
  request: LauncherCalls[Name][0],
  onEvent?: (event: CallEvent) => void,
): LauncherCall<LauncherCalls[Name][1]> {
  const line = new JsonLinesConnection(connect({ path: standInSocketPath(folder) }));
  line.send({ name, request });
  const result = new Promise<LauncherCalls[Name][1]>((resolve, reject) => {
    const onMessage = (message: unknown): void => {
      const answer = message as LauncherResponse;
      if ('event' in answer) onEvent?.(answer.event);
      else if ('result' in answer) resolve(answer.result as LauncherCalls[Name][1]);
      else reject(new RedisTestClusterError(answer.error.code, answer.error.message));
    };
    line.listen(onMessage, () =>
      reject(new RedisTestClusterError('STOPPED', 'redis-test-cluster run has ended, and its servers too.')),
    );
  });
  return { line, result };
}

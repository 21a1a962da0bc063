/**
 * What a process asks of the launcher's stand-ins. Each call has a connection of its own: the request, any number of events, and the
 * result. Closing the connection ends the call.
 */
import { connect } from 'node:net';
import { RedisTestClusterError } from '../../../base/error.js';
import { JsonLines } from '../../../server/io/json-lines.js';
import type { RedisVersion } from '../../../server/releases/releases.js';
import { socketIn } from '../../member/protocol.js';

/** The fields of Docker's "create a container" that have an effect. https://docs.docker.com/reference/api/engine/ */
export interface CreateOptions {
  readonly Image: string;
  readonly name?: string;
  readonly Hostname?: string;
  readonly Entrypoint?: readonly string[];
  readonly Cmd?: readonly string[];
  readonly Env?: readonly string[];
  readonly WorkingDir?: string;
  readonly Labels?: Readonly<Record<string, string>>;
  /** Its durations are in nanoseconds, and 0 is the default. */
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
  readonly options: CreateOptions;
  /** The files and folders that are going to be copied into it. */
  readonly copies: readonly { readonly source: string; readonly target: string; readonly mode?: number }[];
  /** The same for texts, by their paths. */
  readonly texts: Readonly<Record<string, string>>;
  /** The shell commands that its wait strategy is going to run. */
  readonly scripts: readonly string[];
  /** What it needs that the asking process already knows no stand-in to have. */
  readonly needs: string | null;
}

/** A start of redis-server or its like. */
export interface ServerRequest {
  /** It decides the release, as the name of an image would. */
  readonly image: string;
  /** It is a build from source, without the modules of that image. */
  readonly lacksModules: boolean;
  readonly argv: readonly string[];
  readonly folder: string;
  readonly stdin: string;
  /** False if `stdin` is unused, or has the text of a file that only this process can open. */
  readonly announcesStdin: boolean;
  readonly pid: number;
  readonly umask: number;
  readonly isTty: boolean;
  /** This process is the one that `daemonize yes` has asked for. */
  readonly isDaemon: boolean;
}

/** Texts have one character for each byte. */
export interface CallEvent {
  readonly stdout?: string;
  readonly stderr?: string;
  /** The server accepts connections. */
  readonly isUp?: true;
  /** What follows the name of the program in the list of processes. */
  readonly title?: string;
}

interface Id {
  readonly id: string;
}

/** By name: the request and the result. */
export interface Calls {
  /** Process ids: that of the launcher, and by port those of the spawned servers. */
  holders: [object, { launcher: number; holders: Record<string, number> }];
  /** Its result is the exit code. The caller may send `{ signal }`. */
  serve: [ServerRequest, number | 'daemonize'];
  /** A program has been started, and asks which release it is. */
  release: [{ readonly program: string; readonly image: string }, RedisVersion];
  /** Whether it gets a stand-in. If it is a Redis that does not, the launcher says why. */
  accepts: [ContainerRequest, boolean];
  create: [CreateOptions, string];
  /** The ids of the containers that have all these `name=value` labels. */
  find: [{ readonly labels: readonly string[] }, string[]];
  inspect: [Id, object];
  start: [Id, null];
  stop: [Id & { readonly seconds: number }, null];
  signal: [Id & { readonly signal: string }, null];
  pause: [Id & { readonly isPaused: boolean }, null];
  remove: [Id, null];
  /** It lasts until the container stops, if it follows. */
  logs: [Id & { readonly sinceMs: number; readonly tail: number; readonly follows: boolean }, null];
  exec: [Id & Pick<CreateOptions, 'Cmd' | 'Env' | 'WorkingDir'> & { readonly Tty?: boolean }, number];
  /** Copies the content of a folder of this machine to a path in the container. */
  copy: [Id & { readonly source: string; readonly target: string }, null];
  /** Where a file of the container is on this machine. */
  locate: [Id & { readonly path: string }, string];
}

export type Answer =
  | { readonly event: CallEvent }
  | { readonly result: unknown }
  | { readonly error: Pick<RedisTestClusterError, 'code' | 'message'> };

export interface Call<Result> {
  readonly line: JsonLines;
  readonly result: Promise<Result>;
}

export function standInSocketIn(folder: string): string {
  return `${socketIn(folder)}-stand-ins`;
}

export function callLauncher<Name extends keyof Calls>(
  folder: string,
  name: Name,
  request: Calls[Name][0],
  onEvent?: (event: CallEvent) => void,
): Call<Calls[Name][1]> {
  const line = new JsonLines(connect({ path: standInSocketIn(folder) }));
  line.send({ name, request });
  const result = new Promise<Calls[Name][1]>((resolve, reject) => {
    const onMessage = (message: unknown): void => {
      const answer = message as Answer;
      if ('event' in answer) onEvent?.(answer.event);
      else if ('result' in answer) resolve(answer.result as Calls[Name][1]);
      else reject(new RedisTestClusterError(answer.error.code, answer.error.message));
    };
    line.listen(onMessage, () =>
      reject(new RedisTestClusterError('STOPPED', 'redis-test-cluster run has ended, and its servers too.')),
    );
  });
  return { line, result };
}

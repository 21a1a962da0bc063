/** Runs the stand-in for redis-cli in this process, or a real redis-cli, and returns what it has printed. */
import { execFile } from 'node:child_process';
import { connect } from 'node:net';
import { textOfFile } from '../../src/run/stand-ins/images/mounted-files.js';
import { redisCli } from '../../src/run/stand-ins/launcher/redis-cli.js';
import { strerror } from '../../src/server/io/strerror.js';
import type { RedisVersion } from '../../src/server/releases/releases.js';
import type { RequiredProgram } from '../support/needs.js';

export interface Output {
  readonly code: unknown;
  readonly stdout: string;
  readonly stderr: string;
}

/** @param sleep lets time pass for `--cluster create`. Without it, the stand-in is that of a container. */
export async function outputOfStandIn(
  args: readonly string[],
  version: RedisVersion,
  input: string,
  sleep?: (ms: number) => Promise<unknown>,
): Promise<Output> {
  const printed = { stdout: '', stderr: '' };
  const printer = (stream: keyof typeof printed) => (text: string) => {
    printed[stream] += text;
  };
  const unread = [...input];
  const readAnswer = (length: number): string => unread.splice(0, length).join('');
  const code = await redisCli(args, {
    ...{ version, password: undefined, isTty: false, readInput: () => input, readFile: textOfFile },
    ...{ print: printer('stdout'), printError: printer('stderr') },
    ...(sleep && { creation: { isConfirmed: false, readAnswer, sleep } }),
    connect: ({ host, port }, onData, onClose) =>
      new Promise((resolve) => {
        const socket = connect(port, host, () =>
          resolve({
            ip: socket.remoteAddress,
            write: (bytes) => socket.write(bytes, 'latin1'),
            close: () => socket.destroy(),
          }),
        );
        socket.setEncoding('latin1').on('data', onData).on('close', onClose);
        socket.on('error', (error) => resolve(strerror(error)));
      }),
  });
  return { code, ...printed };
}

export function outputOfReal(
  { path }: RequiredProgram,
  args: readonly string[],
  input: string,
): Promise<Output> {
  // With a TERM such as xterm, `--cluster` prints colours even into a pipe.
  const options = { encoding: 'latin1', env: { ...process.env, TERM: 'dumb' } } as const;
  return new Promise((resolve) => {
    const child = execFile(path, args, options, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, stdout, stderr }),
    );
    child.stdin?.on('error', () => undefined).end(input);
  });
}

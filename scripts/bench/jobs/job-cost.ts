/** Runs one job on a server, and measures what it costs there. */
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { encodeRequest } from '../../../src/server/resp/request-encoder.js';
import type { StandaloneServer } from '../children/standalone-server.js';
import type { Job, Words } from './job.js';

const LAST_REPLY = 'the last reply';

/** The server replied with an error, so the job did not do its work. */
export class JobRefusedError extends Error {
  override readonly name = 'JobRefusedError';
}

/** The CPU time of the server's main thread, in ms. Other threads compile and free memory, and no client waits for them. */
export async function jobCost(
  { port, processId }: StandaloneServer,
  job: Job,
  size: number,
): Promise<number> {
  const mainThreadMs = (): number =>
    Number.parseInt(readFileSync(`/proc/${processId}/schedstat`, 'latin1'), 10) / 1e6;
  const open = (): Socket => connect(port, '127.0.0.1').setEncoding('latin1');
  const client = open();
  const others: Socket[] = [];
  try {
    await send(client, [['FLUSHALL'], ['CONFIG', 'RESETSTAT'], ...(job.given?.(size) ?? [])]);
    for (const words of job.waiting?.(size) ?? []) {
      const other = open();
      others.push(other);
      await send(other, []);
      other.write(encoded([words]), 'latin1');
    }
    // The last command of the other connections is ECHO until theirs has arrived.
    while ((await send(client, [['CLIENT', 'LIST']])).includes('cmd=echo'));
    const commands = job.run(size);
    const before = mainThreadMs();
    await send(client, commands);
    const cost = mainThreadMs() - before;
    const [error] = /errorstat_.*/.exec(await send(client, [['INFO', 'errorstats']])) ?? [];
    if (error !== undefined) throw new JobRefusedError(error);
    return cost;
  } finally {
    for (const socket of [client, ...others]) socket.destroy();
  }
}

function encoded(commands: readonly Words[]): string {
  return commands.map((words) => encodeRequest(words.map(String))).join('');
}

/** Sends the commands as one pipeline. @returns all replies, undecoded. */
function send(socket: Socket, commands: readonly Words[]): Promise<string> {
  return new Promise((resolve, reject) => {
    const chunks: string[] = [];
    let end = '';
    const onClose = (): void => reject(new Error('the server closed the connection'));
    const onData = (chunk: string): void => {
      chunks.push(chunk);
      end = (end + chunk).slice(-LAST_REPLY.length - 2);
      if (!end.startsWith(LAST_REPLY)) return;
      socket.off('data', onData).off('close', onClose);
      resolve(chunks.join(''));
    };
    socket.on('data', onData).once('close', onClose);
    socket.write(encoded([...commands, ['ECHO', LAST_REPLY]]), 'latin1');
  });
}

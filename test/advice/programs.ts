/** Starts the programs that run in real time beside a row of the table. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterAll, beforeAll } from 'vitest';

const SERVICE = `net.createServer((socket) => socket.resume().end('answer'))
  .listen(0, '127.0.0.1', function () { console.log(String(this.address().port)); });`;

/** Starts a service that answers each connection once. */
export function useService(): { readonly port: number } {
  let service: ChildProcessWithoutNullStreams;
  const address = { port: 0 };
  beforeAll(async () => {
    service = spawn(process.execPath, ['-e', SERVICE]);
    address.port = Number(String(await once(service.stdout, 'data')));
  });
  afterAll(() => void service.kill());
  return address;
}

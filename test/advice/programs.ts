/** Starts the programs that run in real time beside a row of the table. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterAll, beforeAll } from 'vitest';

export function startChild(code: string) {
  return spawn(process.execPath, ['-e', code], { stdio: ['ignore', 'pipe', 'inherit'] });
}

/** Starts a service that tells whether its work on an item is done. The first request begins that work. */
export function useService(workMs: number): { readonly port: number } {
  let service: ReturnType<typeof startChild>;
  const address = { port: 0 };
  beforeAll(async () => {
    service = startChild(`const began = {};
      net.createServer((socket) => socket.once('data', (item) => {
        socket.end(String(Date.now() - (began[item] ??= Date.now()) >= ${workMs}));
      })).listen(0, '127.0.0.1', function () { console.log(String(this.address().port)); });`);
    address.port = Number(String(await once(service.stdout, 'data')));
  });
  afterAll(() => void service.kill());
  return address;
}

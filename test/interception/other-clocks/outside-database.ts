import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';

const SCRIPT = String.raw`
const answer = (socket) => socket.on('error', () => {}).on('data', () => socket.write('Z\0\0\0\x05I'));
if (process.platform !== 'win32') net.createServer(answer).listen(process.argv[1]);
net.createServer(answer).listen(0, '127.0.0.1', function () { console.log(String(this.address().port)); });`;

/** Starts another process, which answers every request like PostgreSQL. Call it before any hook of the nodes. */
export function useOutsideDatabase(): { readonly port: number; readonly path: string } {
  const folder = mkdtempSync(join(tmpdir(), 'rtc-'));
  const address = { port: 0, path: join(folder, 'socket') };
  const child = spawn(process.execPath, ['-e', SCRIPT, address.path], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const printed = once(child.stdout, 'data');
  beforeAll(async () => {
    address.port = Number(String(await printed));
  });
  afterAll(() => {
    child.kill();
    rmSync(folder, { recursive: true, force: true });
  });
  return address;
}

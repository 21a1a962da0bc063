import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { compileFunction } from 'node:vm';
import { describe, expect, it, onTestFinished } from 'vitest';
import { server, sleep } from '../helpers.js';

function socketPath(prefix: string, name: string): string {
  const folder = mkdtempSync(join(tmpdir(), prefix));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return join(folder, name);
}

describe.skipIf(process.platform === 'win32')('a Unix socket in virtual time', () => {
  it('holds the clock only while bytes are on their way, if its server listens inside', async () => {
    const path = socketPath('app-', 'app.sock');
    await (await server()).inVirtualTime(async () => {
      await once(connect(path), 'error');
      const echo = createServer((socket) => socket.pipe(socket)).listen(path);
      onTestFinished(() => void echo.close());
      const [small, large] = [connect(path), connect(path)];
      await sleep(600_000);
      const replies = Promise.all([small.end('x'), large.end(Buffer.alloc(3e6))].map(buffer));
      const sizes = replies.then((all) => all.map(({ length }) => length));
      expect(await Promise.race([sizes, sleep(60_000)])).toEqual([1, 3e6]);
    });
  });

  it('does not wait for a reply on the socket to the tsx command', async () => {
    const path = socketPath('tsx-', '42.pipe');
    const tsx = createServer((socket) => socket.resume()).listen(path);
    onTestFinished(() => void tsx.close());
    const socket = connect(path).unref();
    onTestFinished(() => void socket.destroy());
    await once(socket, 'connect');
    const filename = '/app/node_modules/tsx/dist/client-hash.cjs';
    const report = compileFunction("socket.write('a module')", ['socket'], { filename });
    await (await server()).inVirtualTime(async () => {
      report(socket);
      await sleep(600_000);
      expect(socket.readyState).toBe('open');
    });
  });
});

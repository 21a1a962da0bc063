import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { isRunning } from '../../src/cli/process-tree.js';

/** Linux frees the memory of a process before it closes the sockets, so the buffer delays that. */
const SERVER = `
  globalThis.memory = Buffer.alloc(100e6, 1);
  require('node:net').createServer().listen(0, '127.0.0.1', function () { process.send(this.address().port); });
`;

test.runIf(process.platform === 'linux')('a process is running until its port is free', async () => {
  const child = spawn(process.execPath, ['-e', SERVER], { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
  const [port] = await once(child, 'message');
  child.kill();
  // The loop also keeps Node.js from waiting for the child, which therefore stays a zombie.
  const untilMs = performance.now() + 4000;
  while (isRunning(child.pid as number) && performance.now() < untilMs);
  expect(isRunning(child.pid as number)).toBe(false);

  const server = createServer().listen(port, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
});

/** Whether `start` outlives the process that started it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import { isListening } from '../kit/components/testkit.js';
import { COMMAND_LINE } from '../server/redis-server/server-process.js';
import { firstLine, runProgram } from './program.js';

const RUN = "child_process.spawn(process.execPath, process.argv.slice(1), { stdio: 'inherit' })";
/** Imitates how npx appears to its child: by its process title and an environment variable. */
const NPX = `process.title = 'npm exec redis-test-cluster'; process.env.npm_command = 'exec'; ${RUN}`;

async function startAndKillStarter(...args: string[]) {
  const starter = spawn(process.execPath, ['-e', `process.stderr.write(String(${RUN}.pid))`, '--', ...args]);
  // The cluster holds the other end of the pipes.
  const closed = once(starter, 'close');
  const [[pid], line] = await Promise.all([once(starter.stderr, 'data'), firstLine(starter)]);
  starter.kill('SIGKILL');
  return { closed, pid: Number(String(pid)), port: Number(/127\.0\.0\.1:(\d+)/.exec(line)?.[1]) };
}

it('start outlives its killed parent process, but start --json exits, even when launched through npx', async () => {
  const start = [COMMAND_LINE, 'start', '1', '0'];
  const plain = await startAndKillStarter(...start);
  onTestFinished(() => void process.kill(plain.pid));
  const json = await startAndKillStarter('-e', NPX, ...start, '--json');
  await json.closed;
  expect([await isListening(plain.port), await isListening(json.port)]).toEqual([true, false]);
});

it('the command line works under a user id without a passwd entry', async () => {
  const preload = `import os from 'os'; import module from 'module';
    os.userInfo = () => { throw new Error('ENOENT'); }; module.syncBuiltinESMExports();`;
  const env = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(preload)}` };
  expect(await runProgram(['start', '1', '0', '--exec', 'exit 7'], env)).toMatchObject({ code: 7 });
});

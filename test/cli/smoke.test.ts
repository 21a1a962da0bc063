/** The command line as a process, once for each of its two jobs. The slow tier has the rest. */
import { expect, it } from 'vitest';
import { ServerProcess } from '../server/redis-server/server-process.js';
import { needs, posix } from '../support/needs.js';
import { runProgram } from './program.js';

it('start --exec runs a command beside a cluster, and exits with its code', async () => {
  const command = `"${process.execPath}" -e "console.log(process.env.REDIS_URL); process.exit(7)"`;
  const { code, stdout } = await runProgram(['start', '1', '0', '--exec', command], {});
  expect(stdout).toMatch(/^redis:\/\/127\.0\.0\.1:\d+\n$/);
  expect(code).toBe(7);
});

it(
  'the subcommand server answers PING in place of redis-server, and exits on SIGTERM',
  needs(posix()),
  async () => {
    await using server = await ServerProcess.create([]);
    await server.start();
    expect(await server.ask('PING')).toBe('PONG');
    expect(await server.stop('SIGTERM')).toBe(0);
  },
);

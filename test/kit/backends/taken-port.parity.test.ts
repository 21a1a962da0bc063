import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { startServer } from '../../../src/index.js';
import { needs, program, redisServer } from '../../support/needs.js';

const real = redisServer();

it(
  'startServer() retries on other ports when the real server finds its port taken',
  needs(real, program('sh')),
  async () => {
    await using occupant = await startServer();
    const folder = mkdtempSync(join(tmpdir(), 'taken-port-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const script = `case $1 in *.conf) mkdir "${folder}/tried" && set -- "$1" --port ${occupant.port} ;; esac; exec "$0" "$@"`;
    await using server = await startServer({ engine: { command: ['sh', '-c', script, real.path] } });
    expect(readdirSync(folder)).toEqual(['tried']);
    expect(await server.primary.command('PING')).toBe('PONG');
  },
);

/** An engine that reports its port, and binds it only after `release()`. */
function heldEngine() {
  const folder = mkdtempSync(join(tmpdir(), 'held-start-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const script = `case $1 in *.conf) sed -n 's/^port "*\\([0-9]*\\).*/\\1/p' "$1" > "${folder}/new"; mv "${folder}/new" "${folder}/port"
    while [ ! -e "${folder}/go" ]; do sleep 0.02; done ;; esac; exec "$0" "$@"`;
  return {
    engine: { command: ['sh', '-c', script, real.path] as [string, ...string[]] },
    port: () => vi.waitFor(() => Number(readFileSync(join(folder, 'port'), 'utf8')), 20_000),
    release: () => writeFileSync(join(folder, 'go'), ''),
    hold: () => rmSync(join(folder, 'go')),
  };
}

describe('when another server answers on the port of an engine', needs(real, program('sh')), () => {
  it.each([{}, { requirepass: 'theirs' }])(
    'the start moves to other ports when that server has the config %o',
    async (config) => {
      const { engine, port, release } = heldEngine();
      const starting = startServer({ engine });
      await using other = await startServer({ engine: 'built-in', port: await port(), config });
      await other.primary.command('SET', 'theirs', 1);
      await other.when(() => other.counters.byCommand['PING'] !== undefined);
      release();
      await using mine = await starting;
      await mine.flush();
      expect(await other.primary.command('DBSIZE')).toBe(1);
    },
  );

  it.each(['+PONG\r\n', ''])(
    'the start moves to other ports when that server replies %j to everything',
    async (reply) => {
      const { engine, port, release } = heldEngine();
      const starting = startServer({ engine });
      const answer = (socket: Socket) => (bytes: Buffer) =>
        socket.write(reply.repeat(String(bytes).match(/^\*/gm)?.length ?? 0));
      const other = createServer((socket) => socket.on('error', () => undefined).on('data', answer(socket)));
      onTestFinished(() => void other.close());
      await once(other.listen(await port(), '127.0.0.1'), 'connection');
      release();
      await using mine = await starting;
      expect(await mine.primary.command('SET', 'mine', 1)).toBe('OK');
    },
  );

  it('restart() fails and leaves the other server alone', async () => {
    const { engine, port, release, hold } = heldEngine();
    release();
    await using mine = await startServer({ engine });
    const node = mine.primary;
    await node.kill();
    hold();
    await using other = await startServer({ engine: 'built-in', port: await port() });
    const restarting = node.restart();
    await other.when(() => other.counters.byCommand['PING'] !== undefined);
    release();
    await expect(restarting).rejects.toMatchObject({
      code: 'START_FAILED',
      message: expect.stringContaining('Address already in use'),
    });
    expect(node.state).toBe('stopped');
    expect(
      Object.keys(other.counters.byCommand).filter((name) => !/^(AUTH|PING|INFO|ACL)/.test(name)),
    ).toEqual([]);
  });
});

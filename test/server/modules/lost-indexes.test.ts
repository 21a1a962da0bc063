/** lostWrites() covers search indexes and their aliases, which are not keys. */
import { expect, it } from 'vitest';
import { startCluster, startServer, type TestNode } from '../../../src/index.js';

const OPTIONS = { version: '8.8', modules: true } as const;

async function run(node: TestNode, lines: string): Promise<void> {
  for (const line of lines.split('; ')) await node.command(...(line.split(' ') as [string, ...string[]]));
}

it.each([
  ['FT.CREATE new SCHEMA a TEXT', ['FT.CREATE']],
  ['FT.ALTER one SCHEMA ADD b TAG', ['FT.ALTER']],
  ['FT.ALTER live SCHEMA ADD b TAG; FT.ALIASUPDATE live one', ['FT.ALTER']],
  ['FT.DROPINDEX two', ['FT.DROPINDEX']],
  ['FT.DROPINDEX live', ['FT.DROPINDEX']],
  ['FT.ALIASADD next two', ['FT.ALIASADD']],
  ['FT.ALIASUPDATE live two', ['FT.ALIASUPDATE']],
  ['FT.CREATE new SCHEMA a TEXT; FT.DROPINDEX new; FT.ALIASDEL live', ['FT.ALIASDEL']],
  ['FT.DROPINDEX two; FT.CREATE two SCHEMA a TEXT', []],
  ['SET key 1; FLUSHALL', ['FLUSHALL']],
])('after a failover or a restart has undone %s, lostWrites() lists %j', async (lines, expected) => {
  for (const replicas of [0, 1]) {
    await using server = await startServer({ ...OPTIONS, replicas });
    await run(
      server.primary,
      'FT.CREATE one SCHEMA a TEXT; FT.CREATE two SCHEMA a TEXT; FT.ALIASADD live one; SAVE',
    );
    await server.waitFor('in-sync');
    server.nodes[1]?.pauseReplication();
    await run(server.primary, lines);
    await server.primary.kill();
    await (replicas === 0 ? server.primary.restart() : server.failover());
    expect(server.lostWrites().map(({ command }) => command)).toEqual(expected);
  }
});

it('lostWrites() lists the internal command of a shard that has lost an index', async () => {
  await using cluster = await startCluster({ ...OPTIONS, masters: 3, replicas: 1 });
  const master = cluster.masters[1]!;
  master.replicas[0]!.pauseReplication();
  await run(cluster.masters[0]!, 'FT.CREATE one SCHEMA a TEXT');
  await cluster.failover(master, { mode: 'crash' });
  expect(cluster.lostWrites().map(({ command }) => command)).toEqual(['_FT.CREATE']);
});

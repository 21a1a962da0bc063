/** A filter for faults or events that can never match is refused, with a hint at what was probably meant. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Cluster, keyForSlot, shareCluster, startCluster } from '../../../src/index.js';
import { errorMatching } from './testkit.js';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster({ clock: 'manual' });
});
afterAll(() => cluster.stop());

describe('a filter that can never match is refused', () => {
  it.each<[what: string, run: (cluster: Cluster) => unknown, words: string]>([
    [
      'a misspelt command',
      (c) => c.inject({ error: 'OOM' }, { command: 'GTE' }),
      "inject(): there is no command 'GTE'; did you mean GET?",
    ],
    [
      'a misspelt subcommand',
      (c) => c.inject({ error: 'OOM' }, { command: ['GET', 'cluster slotz'] }),
      "there is no command 'cluster slotz'; did you mean CLUSTER SLOTS?",
    ],
    [
      'a command with its argument',
      (c) => c.inject({ error: 'OOM' }, { command: 'GET cart' }),
      'command takes only the name',
    ],
    ['no command at all', (c) => c.inject({ error: 'OOM' }, { command: [] }), 'a non-empty array'],
    [
      'a key of a command without keys',
      (c) => c.inject({ error: 'OOM' }, { command: 'PING', key: 'a' }),
      'PING has no keys',
    ],
    [
      'a key in a slot that is not its own',
      (c) => c.inject({ error: 'OOM' }, { key: 'foo', slot: 42 }),
      "the key 'foo' is in slot 12182",
    ],
    ['a reversed range of slots', (c) => c.inject({ error: 'OOM' }, { slot: [9, 5] }), 'write [5, 9]'],
    [
      'a port as the address of a client',
      (c) => c.inject({ error: 'OOM' }, { client: { address: '7000' } }),
      'client.address must be an address',
    ],
    ['the client id 0', (c) => c.inject({ error: 'OOM' }, { client: { id: 0 } }), 'client.id must be'],
    [
      'a misspelt message',
      (c) => c.dropMessages({ type: 'PNOG' as 'PONG' }),
      "got 'PNOG'; did you mean PONG?",
    ],
    ['dropping part of a stream', (c) => c.dropMessages({ type: 'STREAM' }), 'delay or hold it'],
    [
      'a node that talks to itself',
      (c) => c.holdMessages({ from: c.nodes[0]!, to: c.nodes[0]! }),
      'sends nothing to itself',
    ],
    [
      'a fault between a node and itself',
      (c) => c.holdMessages({ between: [c.nodes[0]!] }),
      'needs two nodes',
    ],
    ['a connection that gets lost', (c) => c.dropMessages({ type: 'CONNECT' }), 'cannot be dropped'],
    [
      'a misspelt event',
      (c) => c.eventsWith({ kind: 'promotd' as 'promoted' }),
      "got 'promotd'; did you mean promoted?",
    ],
    [
      'a reversed range of times',
      (c) => c.eventsWith({ since: 5, until: 4 }),
      'until (4) must not be before since (5)',
    ],
    [
      'a time in seconds',
      (c) => c.eventsWith({ since: 1_900_000_000 }),
      '1900000000 looks like seconds: 1900000000000',
    ],
    ['a misspelt option', (c) => c.eventsWith({ nodes: 1 } as never), 'did you mean node?'],
    ['half an event', (c) => c.timeline({ last: 0.5 }), 'last must be an integer'],
  ])('%s', (_what, run, words) => {
    expect(() => run(cluster)).toThrow(expect.objectContaining(errorMatching('INVALID_ARGUMENT', words)));
    expect(cluster.faults).toEqual([]);
  });
});

describe('a filter accepts', () => {
  it("module commands, and any command name that the test's own handler answers", async () => {
    using json = cluster.inject({ error: 'ERR no' }, { command: 'JSON.GET' });
    using fault = cluster.inject({ handler: () => 'hello' }, { command: 'GREET' });
    const socket = cluster.connect();
    const answer = new Promise<string>((resolve) => {
      socket.once('data', (bytes: Buffer) => resolve(bytes.toString()));
    });
    socket.write('GREET\r\n');
    expect(await answer).toBe('$5\r\nhello\r\n');
    expect([fault.hits, json.hits]).toEqual([1, 0]);
    socket.destroy();
  });

  it('a regular expression with the flag g, which matches every time', async () => {
    using fault = cluster.inject({ handler: () => 1 }, { command: 'ECHO', client: { name: /a/g } });
    const socket = cluster.connect();
    const answers = new Promise<string>((resolve) => {
      let text = '';
      socket.on('data', (bytes: Buffer) => {
        text += bytes.toString();
        if (text.split('\r\n').length === 4) resolve(text);
      });
    });
    socket.write('CLIENT SETNAME a\r\nECHO x\r\nECHO x\r\n');
    expect(await answers).toBe('+OK\r\n:1\r\n:1\r\n');
    expect(fault.hits).toBe(2);
    socket.destroy();
  });
});

describe('synchronous callbacks', () => {
  // This is what JavaScript allows, where no type rejects a callback that returns a promise.
  const late = (async () => false) as never;
  const promise = (() => Promise.reject(new Error('nobody hears this'))) as never;
  const words = 'must return synchronously';

  it.each<[what: string, run: (cluster: Cluster, match: never) => unknown]>([
    ['which commands a fault hits', (c, match) => c.inject({ error: 'OOM' }, { match })],
    ['what a client is answered', (c, handler) => c.inject({ handler })],
    ['which messages get lost', (c, match) => c.dropMessages({ match })],
    ['which commands are recorded', (c, match) => c.record({ commands: { match } })],
    ['which messages are recorded', (c, match) => c.record({ messages: { match } })],
    ['which events there were', (c, match) => c.eventsWith({ match })],
  ])('cannot be async: %s', (_what, run) => {
    expect(() => run(cluster, late)).toThrow(
      expect.objectContaining(errorMatching('INVALID_ARGUMENT', words)),
    );
    expect(cluster.faults).toEqual([]);
  });

  it('cannot return a promise', async () => {
    expect(() => cluster.eventsWith({ match: promise })).toThrow(words);
    const socket = cluster.connect();
    using fault = cluster.inject({ error: 'OOM' }, { command: 'PING', match: promise });
    const answer = new Promise<string>((resolve) => {
      socket.once('data', (bytes: Buffer) => resolve(bytes.toString()));
    });
    socket.write('PING\r\n');
    expect(await answer).toContain(words);
    expect(fault.hits).toBe(0);
    socket.destroy();
  });
});

describe('waits', () => {
  it('accept each name of the timeout option, but only one', async () => {
    const never = (): boolean => false;
    for (const name of ['timeout', 'limit', 'timeoutMs'] as const) {
      const before = cluster.now();
      expect(await cluster.runUntil(never, { [name]: '2s' })).toBe(false);
      await expect(cluster.waitFor(never, { [name]: 1000 })).rejects.toMatchObject(errorMatching('TIMEOUT'));
      expect(cluster.now() - before).toBe(3000);
      await expect(cluster.when(never, { [name]: 1 })).rejects.toMatchObject(
        errorMatching('TIMEOUT', 'waited 1 ms'),
      );
    }
    await expect(cluster.waitFor(never, { timeout: 1, limit: 2 })).rejects.toMatchObject(
      errorMatching('INVALID_ARGUMENT', 'timeout and limit are aliases'),
    );
  });

  it('accept the same conditions in runUntil() and waitFor()', async () => {
    const [node] = cluster.masters;
    expect(await cluster.runUntil('ok')).toBe(true);
    expect(await cluster.runUntil({ role: 'master', node: node! })).toBe(true);
    expect(await cluster.waitFor({ slot: 0, node: node! })).toBe(0);
  });

  it.each<[what: string, run: (cluster: Cluster) => Promise<unknown>, words: string]>([
    ['a duration in place of options', (c) => c.waitFor('ok', '1s' as never), "write { timeout: '1s' }"],
    [
      'a duration that the first option does not take',
      (c) => c.reschedule(c.masters[0]!, '5s' as never),
      "write { loadingFor: '5s' } or { delay: '5s' }",
    ],
    ['a misspelt option', (c) => c.advance(1, { skipIdel: true } as never), 'did you mean skipIdle?'],
    ['a misspelt command', (c) => c.whenCommand('GTE'), 'did you mean GET?'],
    ['no command', (c) => c.whenCommand(undefined as never), "such as 'GET'"],
    [
      'options in place of a key',
      (c) => c.whenBlocked({ timeout: 1 } as never),
      'key must be a string, got an object',
    ],
    [
      'a node in place of options',
      (c) => c.addNode(c.masters[0] as never),
      'got an object (TestNode); valid options',
    ],
    ['no cluster to share', () => shareCluster(undefined as never), 'as startCluster() returns it'],
    ['nothing to record', async (c) => void (await c.record({})), 'needs commands or messages'],
    ['a time in seconds', (c) => c.advanceTo(1_900_000_000), 'looks like seconds'],
  ])('refuse %s', async (_what, run, words) => {
    await expect(run(cluster)).rejects.toMatchObject(errorMatching('INVALID_ARGUMENT', words));
  });
});

describe('a node', () => {
  it('is found by name, port, id and other usual spellings', () => {
    const [, node] = cluster.nodes;
    const { port, id, name, uri } = node!;
    for (const which of [port, String(port), `localhost:${port}`, id.toUpperCase(), name, uri])
      expect(cluster.node(which)).toBe(node);
    expect(() => cluster.node(`example.com:${port}`)).toThrow('this cluster has no node');
  });

  it('returns binary replies unchanged from commandBuffer()', async () => {
    const node = cluster.nodeForSlot(42);
    const key = keyForSlot(42);
    const value = Buffer.from([255, 0, 128, 13, 10]);
    await node.command('SET', key, value);
    const dump = await node.commandBuffer('DUMP', key);
    await node.command('RESTORE', key, 0, dump as Buffer, 'REPLACE');
    expect(await node.commandBuffer('MGET', key)).toEqual([value]);
    await node.command('DEL', key);
  });

  it('refuses replication lag when it is a master', () => {
    expect(() => cluster.masters[0]!.lag('1s')).toThrow('Call lag() on one of its replicas');
  });
});

it('passwords are not recorded', async () => {
  using _recording = cluster.record({ commands: true });
  const since = cluster.now();
  const socket = cluster.connect();
  const answered = new Promise((resolve) => {
    socket.once('data', resolve);
  });
  socket.write('AUTH hunter2\r\n');
  await answered;
  socket.destroy();
  expect(cluster.timeline({ since })).toContain('sends AUTH (redacted)');
});

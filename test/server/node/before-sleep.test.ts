/**
 * A node saves its state before it sends anything: first replies, then bus messages (clusterBeforeSleep of cluster.c).
 */
import { describe, expect, it } from 'vitest';
import type { Cluster, TestNode } from '../../../src/index.js';
import type { BusMessage } from '../../../src/server/cluster/bus/message.js';
import type { NodeStorage } from '../../../src/server/node/node-host.js';
import { startWithManualClock } from '../../kit/components/testkit.js';
import { type Client, NodeEnvironment } from './world.js';

/** Calls back before each write of nodes.conf. */
function onSave(storage: NodeStorage, saved: (text: string) => void): void {
  const write = storage.write.bind(storage);
  storage.write = (file, content, fsync) => {
    if (file === 'nodes.conf')
      saved(Buffer.from(typeof content === 'function' ? content() : content).toString('latin1'));
    write(file, content, fsync);
  };
}

/** Calls back for each message that a node sends to another one. */
function onSend(cluster: Cluster, sent: (from: string, message: BusMessage) => void): void {
  cluster.nodes[0]!.process.network.addRule(({ from, traffic, step, payload }) => {
    if (traffic === 'bus' && step === 'data') sent(from, payload as BusMessage);
    return 'pass';
  });
}

describe('at the end of an event loop cycle (beforeSleep), a node', () => {
  it('saves nodes.conf before it replies to the change', () => {
    const machine = new NodeEnvironment().start({ cluster: true });
    const order: string[] = [];
    onSave(machine.storage, () => order.push('saved'));
    const client = machine.connect();
    const { push } = client.writes;
    client.writes.push = (...texts) => {
      order.push(...texts.map((text) => text.trim()));
      return push.apply(client.writes, texts);
    };
    client.send('PING', 'CLUSTER DELSLOTS 1', 'PING');
    expect(order).toEqual(['saved', '+PONG\r\n+OK\r\n+PONG']);
  });

  it('saves nodes.conf once for all changes in one chunk of input', () => {
    const machine = new NodeEnvironment().start({ cluster: true });
    const texts: string[] = [];
    onSave(machine.storage, (text) => texts.push(text));
    machine.ask('CLUSTER DELSLOTS 1', 'CLUSTER DELSLOTS 2', 'CLUSTER DELSLOTS 3');
    expect(texts).toHaveLength(1);
    expect(texts[0]).toMatch(/ connected 0 4-16383\n/);
  });

  it('saves its failover vote to disk before it sends it', async () => {
    const cluster = await startWithManualClock();
    const order: string[] = [];
    for (const node of cluster.nodes) {
      onSave(node.process.storage, (text) =>
        order.push(`${node.name} saves ${/lastVoteEpoch \d+/.exec(text)?.[0]}`),
      );
    }
    onSend(cluster, (from, { type, ...message }) => {
      if (type === 'auth-ack')
        order.push(`${from} votes in ${(message as { currentEpoch: number }).currentEpoch}`);
    });
    const [victim, ...voters] = cluster.masters as [TestNode, TestNode, TestNode];
    await victim.kill();
    await cluster.waitFor('ok');
    const epoch = /votes in (\d+)/.exec(order.join('\n'))?.[1];
    expect(epoch).toBeDefined();
    for (const { name } of voters) {
      const vote = order.indexOf(`${name} votes in ${epoch}`);
      expect(vote).toBeGreaterThan(-1);
      expect(order.slice(0, vote)).toContain(`${name} saves lastVoteEpoch ${epoch}`);
    }
  });

  it('keeps its vote when it is killed right after voting', async () => {
    const cluster = await startWithManualClock();
    const [victim, voter] = cluster.masters as [TestNode, TestNode];
    await victim.kill();
    let votedIn = 0;
    await cluster.waitFor(() => {
      votedIn = voter.process.node.cluster?.state.lastVoteEpoch ?? 0;
      return votedIn > 0;
    });
    await voter.kill();
    await voter.restart();
    expect(voter.process.node.cluster?.state.lastVoteEpoch).toBe(votedIn);
  });

  it('sends its replies to clients before its bus messages', async () => {
    const cluster = await startWithManualClock({ masters: 3, replicas: 0 });
    const [node] = cluster.nodes;
    const order: string[] = [];
    onSend(cluster, (from) => {
      if (from === node!.name) order.push('message');
    });
    const session = node!.process.acceptClient({
      remoteAddress: '127.0.0.1:1',
      localAddress: node!.name,
      write: () => order.push('reply'),
      end: () => undefined,
      destroy: () => undefined,
    });
    cluster.kit.clockController.input(() => {
      node!.process.deliver(() =>
        session.receive(Buffer.from('CLUSTER BUMPEPOCH\r\nPUBLISH channel text\r\n')),
      );
    });
    expect(order[0]).toBe('reply');
    expect(order).toContain('message');
  });
});

describe('a node that cannot save nodes.conf', () => {
  it('exits, because it could forget its vote', () => {
    const machine = new NodeEnvironment().start({ cluster: true });
    machine.storage.write = () => {
      throw new Error('No space left on device');
    };
    const client = machine.connect();
    client.send('CLUSTER DELSLOTS 1');
    expect(machine.process.state).toBe('stopped');
    expect([client.take(), client.closed]).toEqual(['', 'destroyed']);
    expect(machine.logs.at(-1)).toContain("can't update cluster config file");
  });
});

describe('replies of one command on several connections', () => {
  /** Records the names of the clients in the order in which the node writes to them. */
  function orderOfWrites(clients: Readonly<Record<string, Client>>): string[] {
    const order: string[] = [];
    for (const [name, { writes }] of Object.entries(clients)) writes.push = () => order.push(name);
    return order;
  }

  it('reach the publisher before the subscribers', () => {
    const machine = new NodeEnvironment().start();
    const [subscriber, publisher] = [machine.connect(), machine.connect()];
    subscriber.send('SUBSCRIBE news');
    const order = orderOfWrites({ subscriber, publisher });
    publisher.send('PUBLISH news text');
    expect(order).toEqual(['publisher', 'subscriber']);
  });

  it.each([
    ['7.2', 'PSUBSCRIBE *', 'SET key 1', 'writer'],
    ['7.2', 'PSUBSCRIBE *', 'HSET hash field 1', 'listener'],
    ['7.2', 'PSUBSCRIBE *', 'INCR key', 'writer'],
    ['8.8', 'PSUBSCRIBE *', 'INCR key', 'listener'],
    ['valkey-9.0', 'PSUBSCRIBE *', 'HSET hash field 1', 'writer'],
    ['7.2', 'MONITOR', 'GET key', 'listener'],
    ['7.2', 'MONITOR', 'EVAL return 0', 'writer'],
  ] as const)('on %s, after %s and %s, reach the %s first', (version, listen, command, first) => {
    const machine = new NodeEnvironment().start({ version, config: { 'notify-keyspace-events': 'EA' } });
    const [listener, writer] = [machine.connect(), machine.connect()];
    listener.send(listen);
    const order = orderOfWrites({ listener, writer });
    writer.send(command);
    expect(order).toEqual(first === 'writer' ? ['writer', 'listener'] : ['listener', 'writer']);
  });

  it('reach a blocked client before the client that pushed', () => {
    const machine = new NodeEnvironment().start();
    const [worker, producer] = [machine.connect(), machine.connect()];
    worker.send('BLPOP jobs 0');
    const order = orderOfWrites({ worker, producer });
    producer.send('LPUSH jobs job');
    expect(order).toEqual(['worker', 'producer']);
  });
});

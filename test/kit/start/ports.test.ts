/** These tests cover the ports of a cluster: free, fixed and taken ports, and the bus ports. */
import { networkInterfaces } from 'node:os';
import { describe, expect, it } from 'vitest';
import { startCluster, startSentinel, startServer } from '../../../src/index.js';
import { loopbackAddress, needs } from '../../support/needs.js';
import { freePorts } from '../../support/ports.js';
import {
  errorMatching,
  isListening,
  occupyPort,
  openSocket,
  readFromSocket,
  startTestCluster,
  startWithManualClock,
} from '../components/testkit.js';

const secondAddress = await loopbackAddress('127.0.0.2');

/** Addresses of CLUSTER NODES, `ip:port@busPort`. */
function addressesOf(nodes: unknown): string[] {
  return String(nodes)
    .trimEnd()
    .split('\n')
    .map((line) => line.split(' ')[1]!.split(',')[0]!)
    .sort();
}

describe('the ports of a cluster', () => {
  it('are free ports, each with the bus port at port + 10000 if that is free', async () => {
    const cluster = await startWithManualClock({ masters: 3, replicas: 1 });
    const ports = cluster.nodes.flatMap(({ port, busPort }) => [port, busPort]);
    expect(new Set(ports).size).toBe(12);
    expect(await Promise.all(ports.map((port) => isListening(port)))).not.toContain(false);
    for (const { port, busPort } of cluster.nodes) {
      if (port <= 55_535 && busPort !== port + 10_000) expect(await isListening(port + 10_000)).toBe(true);
    }
  });

  it('begin where `port` says, in the order of the nodes', async () => {
    const first = await freePorts(4);
    const cluster = await startWithManualClock({ masters: 2, replicas: 1, port: first });
    expect(cluster.nodes.map(({ port, busPort }) => [port, busPort])).toEqual(
      [0, 1, 2, 3].map((index) => [first + index, first + index + 10_000]),
    );
    expect(cluster.nodes.map(({ role }) => role)).toEqual(['master', 'master', 'replica', 'replica']);
  });

  it('are announced to clients and to other nodes', async () => {
    const cluster = await startWithManualClock({ masters: 3, replicas: 1 });
    const announced = cluster.nodes.map(({ host, port, busPort }) => `${host}:${port}@${busPort}`).sort();
    for (const node of cluster.nodes) {
      expect(addressesOf(await node.command('CLUSTER', 'NODES'))).toEqual(announced);
      expect(await node.command('CONFIG', 'GET', 'cluster-port')).toEqual([
        'cluster-port',
        String(node.busPort),
      ]);
      expect(await node.command('CONFIG', 'GET', 'port')).toEqual(['port', String(node.port)]);
    }
  });

  it('answer on a TCP connection', async () => {
    const cluster = await startWithManualClock({ masters: 1, replicas: 0 });
    const socket = await openSocket(cluster.nodes[0]!.port);
    socket.write('PING\r\n');
    expect(await readFromSocket(socket, 7)).toBe('+PONG\r\n');
  });

  it('cannot be changed by CONFIG SET, which replies with an error', async () => {
    const cluster = await startWithManualClock({ masters: 1, replicas: 0 });
    const [node] = cluster.nodes;
    await expect(
      node!.command('CONFIG', 'SET', 'maxmemory', 1, 'port', node!.port + 1),
    ).rejects.toMatchObject(
      errorMatching('COMMAND_FAILED', 'Unable to listen on this port. Check server logs.'),
    );
    expect(await node!.command('CONFIG', 'SET', 'port', node!.port)).toBe('OK');
    expect(await node!.command('CONFIG', 'GET', 'maxmemory')).toEqual(['maxmemory', '0']);
  });

  it('are refused if one is taken, and those that were already opened are closed again', async () => {
    const first = await freePorts(6);
    await occupyPort(first + 4);
    await expect(startCluster({ port: first })).rejects.toMatchObject(
      errorMatching('PORT_IN_USE', `127.0.0.1:${first + 4} (or its bus port) is already in use`),
    );
    const ports = [0, 1, 2, 3, 5].flatMap((index) => [first + index, first + index + 10_000]);
    expect(await Promise.all(ports.map((port) => isListening(port)))).not.toContain(true);
  });

  it('are refused while another cluster has them, and free once it is stopped', async () => {
    const port = await freePorts(1);
    const cluster = await startTestCluster({ masters: 1, replicas: 0, port });
    await expect(startCluster({ masters: 1, replicas: 0, port })).rejects.toMatchObject(
      errorMatching('PORT_IN_USE'),
    );
    await cluster.stop();
    const next = await startTestCluster({ masters: 1, replicas: 0, port });
    expect(next.nodes[0]!.port).toBe(port);
  });

  it('are refused where the system does not let us listen', async () => {
    // 192.0.2.0/24 is reserved for documentation: no machine has such an address.
    await expect(startCluster({ masters: 1, replicas: 0, host: '192.0.2.1' })).rejects.toMatchObject(
      errorMatching('START_FAILED', 'cannot listen on 192.0.2.1:'),
    );
  });
});

describe('the bus port', () => {
  it('is another free port if port + 10000 is taken, and that port is announced', async () => {
    const first = await freePorts(3);
    await occupyPort(first + 1 + 10_000);
    const cluster = await startWithManualClock({ masters: 3, replicas: 0, port: first });
    const [, node] = cluster.nodes;
    expect(node!.port).toBe(first + 1);
    expect(node!.busPort).not.toBe(first + 1 + 10_000);
    expect(await isListening(node!.busPort)).toBe(true);
    for (const viewer of cluster.nodes) {
      expect(addressesOf(await viewer.command('CLUSTER', 'NODES'))).toContain(
        `127.0.0.1:${first + 1}@${node!.busPort}`,
      );
    }
  });

  it('is another free port if port + 10000 is above 65535', async () => {
    const port = 65_000 + Math.floor(Math.random() * 500);
    const cluster = await startWithManualClock({ masters: 1, replicas: 0, port });
    expect(cluster.nodes[0]!.busPort).toBeGreaterThan(0);
    expect(await isListening(cluster.nodes[0]!.busPort)).toBe(true);
  });

  it('carries a failover even if it is not port + 10000', async () => {
    const first = await freePorts(6);
    for (const index of [0, 2, 4]) await occupyPort(first + index + 10_000);
    const cluster = await startWithManualClock({ port: first });
    const [victim] = cluster.masters;
    await victim!.kill();
    await cluster.waitFor('ok');
    expect(cluster.nodeForSlot(0)).not.toBe(victim);
  });
});

describe('the host of a cluster', () => {
  const ipv6 = Object.values(networkInterfaces())
    .flat()
    .some((address) => address?.address === '::1');

  it('can be another address of this machine', needs(secondAddress), async () => {
    const cluster = await startWithManualClock({ masters: 3, replicas: 1, host: '127.0.0.2' });
    expect(cluster.seeds.every(({ host }) => host === '127.0.0.2')).toBe(true);
    const [node] = cluster.nodes;
    expect(await isListening(node!.port, '127.0.0.2')).toBe(true);
    expect(String(await node!.command('CLUSTER', 'NODES'))).toContain(
      `127.0.0.2:${node!.port}@${node!.busPort}`,
    );
    await node!.kill();
    await cluster.waitFor('ok');
  });

  it.runIf(ipv6).each([
    ['a server', 0, (port: number) => startServer({ port })],
    ['a primary endpoint', 0, (port: number) => startServer({ port, replicas: 1, host: 'localhost' })],
    ['a later node of a cluster', 2, (port: number) => startCluster({ port, replicas: 0 })],
    ['a Sentinel', 1, (port: number) => startSentinel({ sentinelPort: port })],
  ])('cannot be localhost for %s if another server has that port at ::1', async (_, offset, start) => {
    const first = await freePorts(3);
    await occupyPort(first + offset, '::1');
    await expect(start(first)).rejects.toMatchObject(
      errorMatching('PORT_IN_USE', `[::1]:${first + offset} is already in use`),
    );
    expect(await isListening(first)).toBe(false);
  });

  it.runIf(ipv6)('can be 127.0.0.1 beside a server at ::1, if it is given', async () => {
    const port = await occupyPort(await freePorts(1), '::1');
    await using server = await startServer({ port, host: '127.0.0.1' });
    expect(server.port).toBe(port);
  });

  it.runIf(ipv6)('can be an IPv6 address', async () => {
    const cluster = await startWithManualClock({ masters: 3, replicas: 1, host: '::1' });
    const [node] = cluster.nodes;
    expect(node!.uri).toBe(`redis://[::1]:${node!.port}`);
    expect(cluster.rootNodes[0]).toEqual({ url: node!.uri });
    const socket = await openSocket(node!.port, '::1');
    socket.write('CLIENT INFO\r\n');
    expect(await readFromSocket(socket, 50)).toContain(
      ` addr=[::1]:${socket.localPort} laddr=[::1]:${node!.port} `,
    );
    await node!.kill();
    await cluster.waitFor('ok');
  });
});

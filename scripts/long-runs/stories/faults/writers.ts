/** The clients of a fault story, each with its default options. */
import { connect } from 'node:net';
import { Cluster, Redis } from 'ioredis';
import { createClient, createCluster, createSentinel } from 'redis';
import { Connection } from '../../comparison/connection.js';
import type { Topology } from './plan.js';
import { type Address, GROUP_NAME, type Stage } from './stage.js';

export interface Writer {
  /** Rejects unless the write is acknowledged. */
  set(key: string): Promise<unknown>;
  close(): unknown;
}

const ignore = (): void => undefined;

/** Sends each write once, to the first primary. It reconnects only for the next write. */
export function plainSocket(address: Address): Writer {
  let connection: Connection | null = null;
  return {
    async set(key) {
      if (connection === null || connection.isClosed) connection = new Connection(connect(address));
      const reply = await connection.send(`SET ${key} 1`);
      if (reply !== 'OK') throw new Error(String(reply).slice(1));
    },
    close: () => connection?.close(),
  };
}

/** A client of a standalone server keeps the address of the first primary. */
export function ioredis(topology: Topology, { seeds, sentinels }: Stage, primary: Address): Writer {
  const addresses = sentinels.map(({ address }) => address);
  const client =
    topology === 'cluster'
      ? new Cluster([...seeds])
      : new Redis(topology === 'sentinel' ? { name: GROUP_NAME, sentinels: addresses } : primary);
  client.on('error', ignore);
  return { set: (key) => client.set(key, '1'), close: () => client.disconnect() };
}

export async function nodeRedis(
  topology: Topology,
  { seeds, sentinels }: Stage,
  primary: Address,
): Promise<Writer> {
  const client = {
    standalone: () => createClient({ socket: primary }),
    cluster: () => createCluster({ rootNodes: seeds.map((socket) => ({ socket })) }),
    sentinel: () =>
      createSentinel({ name: GROUP_NAME, sentinelRootNodes: sentinels.map(({ address }) => address) }),
  }[topology]();
  client.on('error', ignore);
  await client.connect();
  return { set: (key) => client.set(key, '1'), close: () => client.destroy() };
}

/** The kind of an error, without addresses and numbers. */
export function kindOf(error: Error): string {
  // Whether a FIN or a reset arrives first is a race on a real network.
  if (/ECONNRESET|EPIPE|Socket closed unexpectedly/.test(error.message)) return 'connection closed';
  const [word = ''] = /^[A-Z]{4,}\b/.exec(error.message) ?? [];
  return (
    word ||
    error.message
      .replace(/[\d.:]{2,}/g, '')
      .slice(0, 40)
      .trim() ||
    error.constructor.name
  );
}

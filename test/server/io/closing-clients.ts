/**
 * One client sends commands and disconnects, and another client checks their effects. The expected replies are those of
 * a real server.
 */
import type { Socket } from 'node:net';
import { openSocket, readFromSocket, socketClosed } from '../../kit/components/testkit.js';
import { RealConnection, type Reply } from '../../support/real-redis.js';

export interface Scenario {
  readonly after: string;
  readonly setup?: string;
  readonly sends: string;
  /** Commands of the other client, with their replies. */
  readonly expected: Readonly<Record<string, Reply>>;
}

export const SCENARIOS: readonly Scenario[] = [
  {
    after: 'BRPOPLPUSH',
    sends: 'BRPOPLPUSH jobs active 0',
    expected: { 'LPUSH jobs job': 1, 'LLEN jobs': 1, 'LLEN active': 0 },
  },
  {
    after: 'XREADGROUP',
    setup: 'XGROUP CREATE jobs workers $ MKSTREAM',
    sends: 'XREADGROUP GROUP workers first BLOCK 0 STREAMS jobs >',
    expected: { 'XADD jobs 1-1 job 1': '1-1', 'XPENDING jobs workers - + 10': [] },
  },
  {
    after: 'BZPOPMIN with a command behind it',
    sends: 'BZPOPMIN jobs 0\r\nSET done 1',
    expected: { 'ZADD jobs 1 job': 1, 'ZCARD jobs': 1, 'GET done': null },
  },
  {
    after: 'SUBSCRIBE',
    sends: 'SUBSCRIBE news\r\nPSUBSCRIBE n*',
    expected: { 'PUBLISH news hello': 0, 'PUBSUB NUMPAT': 0 },
  },
  {
    after: 'WATCH',
    sends: 'CLIENT SETNAME leaving\r\nWATCH key',
    expected: { 'CLIENT KILL TYPE normal': 0, 'SET key 1': 'OK' },
  },
  {
    after: 'MULTI',
    sends: 'MULTI\r\nSET key 1',
    expected: { 'CLIENT KILL TYPE normal': 0, 'GET key': null },
  },
];

export const WAYS_TO_LEAVE = {
  closes: (socket: Socket) => socket.destroy(),
  resets: (socket: Socket) => socket.resetAndDestroy(),
  'half-closes': (socket: Socket) => socket.end(),
};

interface Variant {
  /** The client sends its commands as soon as it is connected. */
  readonly isNew?: boolean;
  /** Runs between the close and the commands of the other client. */
  readonly meanwhile?: (other: RealConnection) => Promise<void>;
}

/** @returns the replies to the commands of `expected`. */
export async function play(
  port: number,
  { setup, sends, expected }: Scenario,
  leave: (socket: Socket) => void,
  { isNew = false, meanwhile }: Variant = {},
): Promise<Record<string, Reply>> {
  const other = await RealConnection.open(port);
  try {
    await other.command('FLUSHALL');
    if (setup !== undefined) await other.command(...setup.split(' '));
    const socket = await openSocket(port);
    if (!isNew) {
      socket.write('PING\r\n');
      await readFromSocket(socket, 7);
    }
    socket.write(`${sends}\r\n`);
    leave(socket);
    // After a half-close, 'close' would wait for the server.
    await Promise.race([socketClosed(socket), new Promise((resolve) => socket.once('finish', resolve))]);
    await meanwhile?.(other);
    const replies: Record<string, Reply> = {};
    for (const line of Object.keys(expected)) replies[line] = await other.command(...line.split(' '));
    return replies;
  } finally {
    other.close();
  }
}

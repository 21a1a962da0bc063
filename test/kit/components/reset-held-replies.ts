/** resetConnections() on a connection whose reply a fault holds back, for built-in nodes and real servers alike. */
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { Redis } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { type ClientFaultSpec, type Server, type ServerOptions, startServer } from '../../../src/index.js';

interface Setting {
  readonly options?: ServerOptions;
  readonly isVirtual?: boolean;
  readonly open?: (server: Server) => Duplex;
}

const INCR = { command: 'INCR' };
const HOLD = { hold: 'reply' } as const;

function openSocket({ host, port, tls }: Server): Duplex {
  return tls === null ? connect(port, host) : connectTls({ host, port, ca: tls.ca });
}

export function resetsHeldReplies({ options, isVirtual = false, open = openSocket }: Setting): void {
  async function run(body: (server: Server) => Promise<void>): Promise<void> {
    await using server = await startServer(options);
    await (isVirtual ? server.inVirtualTime(() => body(server)) : body(server));
  }

  /** Sends the commands, and waits until the reply of their INCR is held. */
  async function sendHeld(server: Server, commands: string, spec: ClientFaultSpec = HOLD) {
    const fault = server.inject(spec, INCR);
    const socket = open(server);
    onTestFinished(() => void socket.destroy());
    let received = '';
    socket.on('data', (chunk) => (received += chunk));
    socket.on('error', ({ code }: NodeJS.ErrnoException) => (received += code));
    const ended = new Promise<string>((resolve) => socket.once('close', () => resolve(received)));
    socket.write(commands);
    await server.when(() => server.kit.network.waiting.some(({ frame }) => frame.mark !== undefined));
    return { fault, ended };
  }

  it.each<[string, ClientFaultSpec]>([
    ['held', HOLD],
    ['delayed', { delay: '1h' }],
    ['delayed in real time', { delay: '1h', clock: 'real' }],
  ])('resetConnections() discards a reply that is %s, and the replies behind it', (_, spec) =>
    run(async (server) => {
      const { ended } = await sendHeld(server, 'INCR visits\r\nPING\r\n', spec);
      const startMs = server.now();
      expect(server.resetConnections()).toBe(1);
      expect(await ended).toBe('ECONNRESET');
      expect(server.now() - startMs).toBeLessThan(60_000);
      expect(await server.primary.command('GET', 'visits')).toBe('1');
    }),
  );

  it('resetConnections() discards a held reply although the fault ends right afterwards', () =>
    run(async (server) => {
      const { fault, ended } = await sendHeld(server, 'INCR visits\r\n');
      server.resetConnections();
      fault.dispose();
      expect(await ended).toBe('ECONNRESET');
    }));

  it('resetConnections() resets a connection that the node has closed behind a held reply, and counts it once', () =>
    run(async (server) => {
      const { ended } = await sendHeld(server, 'INCR visits\r\nQUIT\r\n');
      await server.when(() => server.counters.connections.closed === 1);
      expect(server.resetConnections({ client: { name: 'other' } })).toBe(0);
      expect([server.resetConnections(), server.resetConnections()]).toEqual([1, 0]);
      expect(await ended).toBe('ECONNRESET');
    }));

  it('resetConnections() does not wait for a paused node', () =>
    run(async (server) => {
      const { ended } = await sendHeld(server, 'INCR visits\r\n');
      server.primary.pause();
      server.resetConnections();
      expect(await ended).toBe('ECONNRESET');
      server.primary.resume();
      await server.when(() => server.counters.connections.closed === 1);
    }));

  it('resetConnections() keeps the held reply of a client that its filter does not select', () =>
    run(async (server) => {
      const { fault, ended } = await sendHeld(server, 'INCR visits\r\nQUIT\r\n');
      expect(server.resetConnections({ client: { name: 'other' } })).toBe(0);
      fault.dispose();
      expect(await ended).toBe(':1\r\n+OK\r\n');
    }));

  it('resetConnections() makes ioredis repeat a command whose reply was held', () =>
    run(async (server) => {
      const redis = new Redis(server.port, server.host, server.tls === null ? {} : { tls: server.tls });
      onTestFinished(() => redis.disconnect());
      const fault = server.inject(HOLD, { ...INCR, times: 1 });
      const visits = redis.on('error', () => undefined).incr('visits');
      await fault.whenHit();
      await server.when(async () => (await server.primary.command('GET', 'visits')) === '1');
      server.resetConnections();
      expect(await visits).toBe(2);
    }));
}

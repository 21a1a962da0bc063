/** What becomes of a client's TCP connection when its packets are lost, or its server is frozen. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import type { Lab, Scenario } from './lab.js';

const KEEP_ALIVE_MS = 5000;

/** A connection that has just got a reply. */
async function open(lab: Lab, keepAlive: boolean): Promise<Socket> {
  const { host, port } = lab.addressOf('redis-0');
  const socket = connect({ host, port, keepAlive, keepAliveInitialDelay: KEEP_ALIVE_MS });
  socket.write('PING\r\n');
  await once(socket, 'data');
  // The acknowledgement of the reply is delayed.
  await lab.pass(500);
  return socket;
}

/** The socket's next reply or error, or 'silent'. @param unitMs the time of an error is rounded to this. */
function watch(socket: Socket, forMs: number, unitMs = 5000): Promise<string> {
  const startedAt = Date.now();
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, forMs, 'silent');
    const end = (outcome: string): void => {
      clearTimeout(timer);
      resolve(outcome);
    };
    socket.once('data', (reply) => end(String(reply).trim()));
    socket.once('error', ({ syscall, code }: NodeJS.ErrnoException) =>
      end(`${syscall} ${code} after ${(Math.round((Date.now() - startedAt) / unitMs) * unitMs) / 1000} s`),
    );
  });
}

/** A scenario with one connection, which it closes at the end. */
const withSocket =
  (keepAlive: boolean, run: (lab: Lab, socket: Socket) => Promise<unknown>): Scenario['run'] =>
  async (lab) => {
    const socket = await open(lab, keepAlive);
    return await run(lab, socket).finally(() => socket.destroy());
  };

const SCENARIOS: readonly Scenario[] = [
  {
    title: 'keep-alive behind a blackhole',
    run: withSocket(true, (lab, socket) => {
      lab.blackhole('redis-0');
      return watch(socket, 30_000);
    }),
  },
  {
    title: 'no keep-alive behind a blackhole',
    run: withSocket(false, (lab, socket) => {
      lab.blackhole('redis-0');
      return watch(socket, 30_000);
    }),
  },
  {
    title: 'keep-alive to a rescheduled node',
    run: withSocket(true, async (lab, socket) => {
      const outcome = watch(socket, 30_000);
      await lab.reschedule('redis-0', { delay: 0, data: 'lost' });
      return await outcome;
    }),
  },
  {
    title: 'keep-alive to a frozen process',
    run: withSocket(true, (lab, socket) => {
      lab.pause('redis-0');
      return watch(socket, 30_000);
    }),
  },
  {
    title: 'a blackhole that ends between the probes',
    run: withSocket(true, async (lab, socket) => {
      const heal = lab.blackhole('redis-0');
      const meanwhile = await watch(socket, 9000);
      heal();
      const after = await watch(socket, 20_000);
      socket.write('PING\r\n');
      return [meanwhile, after, await watch(socket, 5000)];
    }),
  },
  {
    title: 'unacknowledged data suspend keep-alive',
    run: withSocket(true, async (lab, socket) => {
      const heal = lab.blackhole('redis-0');
      socket.write('INCR n\r\n');
      const meanwhile = await watch(socket, 22_000);
      heal();
      return [meanwhile, await watch(socket, 40_000)];
    }),
  },
  {
    title: 'a dead host refuses only until it is dark',
    async run(lab) {
      const { host, port } = lab.addressOf('redis-0');
      const attempt = (): Promise<string> => {
        const socket = connect({ host, port });
        return watch(socket, 10_000).finally(() => socket.destroy());
      };
      await lab.kill('redis-0');
      const dead = await attempt();
      lab.blackhole('redis-0');
      return [dead, await attempt()];
    },
  },
  {
    title: 'the limit on retransmissions',
    isLong: true,
    run: withSocket(false, async (lab, socket) => {
      const heal = lab.blackhole('redis-0');
      socket.write('INCR n\r\n');
      const outcome = await watch(socket, 1_200_000, 100_000);
      heal();
      await lab.pass(5000);
      return [outcome, await lab.command('redis-0', 'EXISTS', 'n')];
    }),
  },
];

export const CONNECTION_SCENARIOS: readonly Scenario[] = SCENARIOS.map((scenario) => ({
  ...scenario,
  title: `TCP: ${scenario.title}`,
  topology: 'server',
  ownAddresses: true,
}));

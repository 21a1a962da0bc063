/** Random stories for the laws about time, and what a test can observe of them. */
import type { Duplex } from 'node:stream';
import fc from 'fast-check';
import { keyForSlot, startCluster, startSentinel, startServer } from '../../src/index.js';
import { membersOf } from './run.js';

/** TIMING_RUNS=500 runs more stories. TIMING_TOPOLOGY=sentinel draws only that topology. */
export const propertyRuns = (numRuns: number) => ({
  numRuns: Number(process.env['TIMING_RUNS'] ?? numRuns),
  endOnFailure: process.env['TIMING_SHRINK'] === 'no',
});

const TOPOLOGIES = process.env['TIMING_TOPOLOGY']?.split(',') ?? [
  'cluster',
  'cluster',
  'sentinel',
  'standalone',
];

export const setups = fc.noBias(
  fc.record({
    seed: fc.noShrink(fc.nat()),
    version: fc.constantFrom('7.2', '7.0', '8.6', 'valkey-8.1', 'valkey-9.1'),
    replicas: fc.constantFrom(1, 2),
    nodeTimeout: fc.constantFrom(3000, 1000, 15_000),
    topology: fc.constantFrom(...TOPOLOGIES),
  }),
);

const node = fc.nat(8);
const ms = fc.integer({ min: 1, max: 30_000 });
const step = (what, fields = {}) => fc.record({ what: fc.constantFrom(...what.split(' ')), node, ...fields });
const SETTINGS = [
  'timeout 7',
  'appendonly yes',
  'save 8 1',
  'repl-ping-replica-period 3',
  'repl-backlog-ttl 9',
  'repl-timeout 4',
  'cluster-announce-hostname h',
];
const calm = [
  step('kill kill restart'),
  step('set field block pop sleep pause-writes', { ms }),
  step('set subscribe failover', { ms }),
  step('configure', { setting: fc.constantFrom(...SETTINGS) }),
];
const faults = step('pause resume isolate heal drop');

/** Each step is followed by an advance of `thenMs`. */
const storiesOf = (steps) =>
  fc.noBias(
    fc.array(
      fc.tuple(fc.oneof(...steps), ms).map(([one, thenMs]) => ({ ...one, thenMs })),
      { minLength: 1, maxLength: 6 },
    ),
  );
/** Crashes, failovers and clients, but no network fault and no paused process. */
export const storiesWithoutNetworkFaults = storiesOf(calm);
export const stories = storiesOf([...calm, faults, faults]);

export function start({ topology, nodeTimeout, ...setup }, more = {}) {
  const options = { ...setup, clock: 'manual', startTime: 1_700_000_000_000, ...more };
  if (topology === 'sentinel') return startSentinel({ ...options, downAfter: nodeTimeout });
  return topology === 'standalone' ? startServer(options) : startCluster({ ...options, nodeTimeout });
}

/** @returns events, replies, notifications and data, with times since the start and without ports. */
export async function playStory(
  handle,
  story,
  advance = (durationMs) => handle.advance(durationMs),
): Promise<string[]> {
  const [startMs, earlier] = [handle.now(), handle.events.length];
  const seen: string[] = [];
  const note = (value) => void seen.push(`${handle.now() - startMs} ${JSON.stringify(value)}`);
  const sockets: Duplex[] = [];
  const send = (target, ...commands: string[]) => {
    if (!target.isRunning) return;
    const socket = handle.connect(target).on('error', () => undefined);
    const index = sockets.push(socket);
    socket.on('data', (bytes) => note([index, String(bytes)])).on('end', () => note([index, 'closed']));
    socket.write(`${commands.join('\r\n')}\r\n`);
  };
  for (const one of story) {
    await act(handle, one, send);
    await advance(one.thenMs);
    note(
      handle.nodes.map(
        ({ isRunning, process }) => isRunning && [...process.node.keyspace.database(0).keys()],
      ),
    );
  }
  const events = handle.events
    .slice(earlier)
    .map(({ atMs, node, event }) => `${atMs - startMs} ${node} ${JSON.stringify(event)}`);
  const ports = membersOf(handle).map(({ port }) => String(port));
  const lines = [...events, ...seen].map((line) =>
    line.replace(/(?<=\.1[:, ]|"port":)\d+/g, (port) => `<${ports.indexOf(port)}>`),
  );
  for (const socket of sockets) socket.destroy();
  return lines;
}

function act(handle, { what, node: index, ms: durationMs, setting }, send) {
  const members = membersOf(handle);
  const target = members[index % members.length];
  const key = `{${keyForSlot(index * 2000)}}${what}`;
  const toAll = (...commands) => {
    for (const each of handle.nodes) send(each, ...commands);
  };
  const actions = {
    kill: () => target.kill(),
    restart: () => (members.find(({ isRunning }) => !isRunning) ?? target).restart(),
    pause: () => target.state === 'running' && target.pause(),
    resume: () => members.find(({ state }) => state === 'paused')?.resume(),
    isolate: () => void handle.isolate(target),
    drop: () => void handle.dropMessages?.({ from: target, type: 'PONG', probability: 0.5 }),
    heal: () => handle.heal(),
    failover: () =>
      send(target, target.role === 'sentinel' ? 'SENTINEL FAILOVER mymaster' : 'CLUSTER FAILOVER'),
    set: () => toAll(`SET ${key} value PX ${durationMs}`),
    field: () =>
      toAll(
        `HSET ${key} a 1 b 2`,
        `HPEXPIRE ${key} ${durationMs} FIELDS 1 a`,
        `HPEXPIRE ${key} ${durationMs + 20} FIELDS 1 b`,
      ),
    pop: () => toAll(`SADD ${key} a b c d e f`, `SPOP ${key}`),
    block: () => toAll(`BLPOP ${key} ${durationMs / 1000}`),
    sleep: () => send(target, `DEBUG SLEEP ${durationMs / 100_000}`),
    'pause-writes': () => send(target, `CLIENT PAUSE ${durationMs} WRITE`),
    subscribe: () => toAll('CONFIG SET notify-keyspace-events EA', 'PSUBSCRIBE __key*'),
    configure: () => toAll(`CONFIG SET ${setting.replace(' ', ' "')}"`),
  };
  return actions[what]();
}

/** Fails with the first lines that differ. */
export function assertSame(actual: string[], expected: string[]): void {
  const index = [...actual, undefined].findIndex((line, at) => line !== expected[at]);
  if (index < 0) return;
  throw new Error(`after    ${actual[index - 1]}\ngot      ${actual[index]}\nexpected ${expected[index]}`);
}

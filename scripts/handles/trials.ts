/** One try for every verb of the handle: whoever adds a method to Cluster or TestNode says here how it is tried. */
import { connect } from 'node:net';
import type { Cluster, TestNode } from '../../src/index.js';
import { keyForSlot } from '../../src/index.js';

/** Throws where the verb cannot be had. Handles of other processes answer with promises: everything is awaited. */
export type Trial = (cluster: Cluster) => unknown;

type MethodsOf<T> = {
  [K in keyof T]: T[K] extends (...args: never[]) => unknown ? K : never;
}[keyof T] &
  string;

/** What the test kit uses itself. */
type Inner = 'Connector' | 'forgetConnection' | 'moveTo' | 'toJSON' | 'toString';

type TrialsOf<T> = Readonly<Record<Exclude<MethodsOf<T>, Inner>, Trial | Readonly<Record<string, Trial>>>>;

const key = keyForSlot(0);
/** Long enough to be noticed, short enough for real time. */
const SHORT = 50;

const first = (cluster: Cluster): TestNode => cluster.nodeForSlot(0);
const other = (cluster: Cluster): TestNode =>
  cluster.masters.find((node) => node !== first(cluster)) as TestNode;
const replica = (cluster: Cluster): TestNode => first(cluster).replicas[0] as TestNode;

/** Ends a fault at once. */
async function brief(fault: unknown): Promise<void> {
  const { dispose } = (await fault) as { dispose(): unknown };
  await dispose.call(await fault);
}

/** A client that speaks RESP3, for as long as the work takes. */
async function withClient(cluster: Cluster, work: () => unknown): Promise<void> {
  const { host, port } = first(cluster);
  const socket = connect({ host, port }).on('error', () => undefined);
  try {
    const greeted = new Promise((resolve) => socket.once('data', resolve));
    socket.write('HELLO 3\r\n');
    await greeted;
    await work();
  } finally {
    socket.destroy();
  }
}

export const OF_CLUSTER: TrialsOf<Cluster> = {
  node: (cluster) => cluster.node(first(cluster).port),
  nodeForSlot: first,
  nodeForKey: (cluster) => cluster.nodeForKey(key),
  connect: (cluster) => cluster.connect().destroy(),
  now: (cluster) => cluster.now(),
  advance: {
    'of keys': (cluster) => cluster.advance('1h'),
    'by more than 10 s while a fault is in force': async (cluster) => {
      const fault = await cluster.isolate(replica(cluster));
      try {
        await cluster.advance('11s');
      } finally {
        await fault.heal();
      }
    },
  },
  advanceTo: async (cluster) => cluster.advanceTo((await cluster.now()) + 1000),
  next: (cluster) => cluster.next(),
  waitFor: (cluster) => cluster.waitFor('ok'),
  runUntil: (cluster) => cluster.runUntil('ok'),
  when: (cluster) => cluster.when(() => true),
  problem: (cluster) => cluster.problem('ok'),
  pause: (cluster) => cluster.pause(),
  resume: (cluster) => cluster.resume(),
  heal: (cluster) => cluster.heal(),
  partition: (cluster) => brief(cluster.partition([replica(cluster)])),
  isolate: (cluster) => brief(cluster.isolate(replica(cluster))),
  delayMessages: (cluster) => brief(cluster.delayMessages(SHORT)),
  dropMessages: (cluster) => brief(cluster.dropMessages({ type: 'PUBLISH' })),
  holdMessages: (cluster) => brief(cluster.holdMessages({ type: 'PUBLISH' })),
  inFlight: (cluster) => cluster.inFlight(),
  inject: (cluster) => brief(cluster.inject({ error: 'ERR no' })),
  push: (cluster) => withClient(cluster, () => cluster.push(['invalidate', [key]])),
  offerMaintenanceNotices: (cluster) => brief(cluster.offerMaintenanceNotices()),
  resetConnections: (cluster) => cluster.resetConnections(),
  whenCommand: (cluster) =>
    withClient(cluster, async () => {
      const seen = cluster.whenCommand('HELLO');
      await withClient(cluster, () => seen);
    }),
  whenBlocked: async (cluster) => {
    const blocked = cluster.whenBlocked(key);
    const { host, port } = first(cluster);
    const socket = connect({ host, port });
    socket.write(`BLPOP ${key} 0\r\n`);
    await blocked;
    socket.destroy();
  },
  clusterHazards: (cluster) => cluster.clusterHazards(),
  lostWrites: (cluster) => cluster.lostWrites(),
  failover: {
    '': (cluster) => cluster.failover(first(cluster)),
    'with a crash': (cluster) => cluster.failover(first(cluster), { mode: 'crash' }),
  },
  migrateSlot: async (cluster) => {
    await cluster.migrateSlot({ slot: 0, to: other(cluster) });
  },
  addNode: {
    '': (cluster) => cluster.addNode(),
    'of another release': (cluster) => cluster.addNode({ version: '7.2' }),
  },
  removeNode: (cluster) => cluster.removeNode(replica(cluster)),
  reshard: (cluster) => cluster.reshard({ from: first(cluster), to: other(cluster), slots: 2 }),
  rebalance: (cluster) => cluster.rebalance(),
  rollingReplace: (cluster) => cluster.rollingReplace(),
  announce: (cluster) => cluster.announce(first(cluster), { hostname: 'localhost' }),
  mapAddresses: async (cluster) => {
    await cluster.mapAddresses((_node, index) => `10.0.0.${index + 1}:6379`);
    await cluster.mapAddresses(null);
  },
  changeAddress: (cluster) => cluster.changeAddress(first(cluster)),
  staleView: (cluster) => brief(cluster.staleView(first(cluster))),
  disputeSlot: {
    '': (cluster) => brief(cluster.disputeSlot(0, [first(cluster), other(cluster)])),
    'with epochs': (cluster) =>
      brief(cluster.disputeSlot(0, [first(cluster), other(cluster)], { epochs: [20, 21] })),
  },
  eventsWith: (cluster) => cluster.eventsWith({ kind: 'fail' }),
  timeline: (cluster) => cluster.timeline(),
  record: async (cluster) => {
    const recording = await cluster.record({ commands: true, messages: { type: 'PUBLISH' } });
    recording[Symbol.dispose]?.();
  },
  openControl: (cluster) => cluster.openControl(),
  flush: (cluster) => cluster.flush(),
  snapshot: (cluster) => cluster.snapshot(),
  restore: async (cluster) => cluster.restore(await cluster.snapshot()),
  reset: (cluster) => cluster.reset(),
  stop: (cluster) => cluster.stop(),
};

export const OF_NODE: TrialsOf<TestNode> = {
  command: (cluster) => first(cluster).command('PING'),
  commandBuffer: (cluster) => first(cluster).commandBuffer('PING'),
  kill: (cluster) => replica(cluster).kill(),
  restart: {
    '': (cluster) => replica(cluster).restart(),
    'with data and loadingFor': (cluster) => first(cluster).restart({ data: 'kept', loadingFor: '1s' }),
    'with nodesConf': (cluster) => replica(cluster).restart({ nodesConf: 'lost' }),
  },
  jumpClock: (cluster) => first(cluster).jumpClock(SHORT),
  inject: (cluster) => brief(first(cluster).inject({ error: 'ERR no' })),
  push: (cluster) => withClient(cluster, () => first(cluster).push(['invalidate', [key]])),
  resetConnections: (cluster) => first(cluster).resetConnections(),
  refuseConnections: (cluster) => brief(first(cluster).refuseConnections()),
  blackhole: (cluster) => brief(replica(cluster).blackhole()),
  lag: (cluster) => brief(replica(cluster).lag(SHORT)),
  pauseReplication: (cluster) => brief(replica(cluster).pauseReplication()),
  createConnection: (cluster) => first(cluster).createConnection().destroy(),
  pause: async (cluster) => {
    await replica(cluster).pause();
    await replica(cluster).resume();
  },
  resume: (cluster) => replica(cluster).resume(),
};

export interface NamedTrial {
  /** As the table has it: `node.restart() with data`. */
  readonly name: string;
  readonly run: Trial;
}

/** Every verb in its variants; stop() is the last. */
export function allTrials(): readonly NamedTrial[] {
  const of = (prefix: string, trials: Readonly<Record<string, Trial | Readonly<Record<string, Trial>>>>) =>
    Object.entries(trials).flatMap(([verb, trial]) =>
      Object.entries(typeof trial === 'function' ? { '': trial } : trial).map(([variant, run]) => ({
        name: `${prefix}${verb}()${variant === '' ? '' : ` ${variant}`}`,
        run,
      })),
    );
  const trials = [...of('', OF_CLUSTER), ...of('node.', OF_NODE)];
  const isLast = ({ name }: NamedTrial): boolean => name === 'stop()';
  return [...trials.filter((trial) => !isLast(trial)), ...trials.filter(isLast)];
}

import {
  type Deployment,
  startCluster,
  startSentinel,
  startServer,
  type TestNode,
} from '../../../src/index.js';
import {
  DOWN_AFTER_MS,
  FAILOVER_TIMEOUT_MS,
  type Lab,
  type Member,
  membersOf,
  NODE_TIMEOUT_MS,
  type Setup,
} from './lab.js';

function start(domain: string, setup: Setup, seed: number): Promise<Deployment> {
  const { topology, ownAddresses = false } = setup;
  const config = { ...setup.config, 'repl-diskless-sync-delay': 0 };
  const shared = { clock: 'manual', seed, ownAddresses, config } as const;
  if (topology === 'server') return startServer(shared);
  if (topology === 'cluster') return startCluster({ ...shared, nodeTimeout: NODE_TIMEOUT_MS });
  return startSentinel({
    ...shared,
    downAfter: DOWN_AFTER_MS,
    failoverTimeout: FAILOVER_TIMEOUT_MS,
    sentinelConfig: { sentinel: [...(setup.sentinel ?? [])] },
    ...(setup.hasNames && { domain }),
  });
}

export async function startBuiltInLab(domain: string, setup: Setup, seed: number): Promise<Lab> {
  const group = await start(domain, setup, seed);
  const nodeOf = (member: Member) => group.kit.members[membersOf(setup).indexOf(member)] as TestNode;
  const lab: Lab = {
    domain,
    play: (scenario) =>
      setup.topology === 'server' ? group.inVirtualTime(() => scenario.run(lab)) : scenario.run(lab),
    addressOf: (member) => {
      const { ip, port, busPort } = nodeOf(member).backendNode.addressForNodes;
      return { host: ip, port, busPort };
    },
    pause: (member) => void nodeOf(member).pause(),
    blackhole: (member) => {
      const fault = nodeOf(member).blackhole();
      return () => fault.dispose();
    },
    command: (member, ...args) =>
      nodeOf(member)
        .command(...args)
        .catch((error: Error) => /\b[A-Z]{3,} [A-Z][a-z].*/.exec(error.message)?.[0] ?? error.message),
    pass: (ms) => group.advance(ms),
    kill: (member) => nodeOf(member).kill(),
    reschedule: (member, options) => group.reschedule(nodeOf(member), options),
    pointHostname: (name, member) => group.pointHostname(name, nodeOf(member)),
    failHostname: (name, how) => {
      const fault = group.failHostname(name, { how });
      return () => fault.dispose();
    },
    events: () => group.events.flatMap(({ event }) => (event.kind === 'sentinel' ? event.event : [])),
    stop: () => group.stop(),
  };
  return lab;
}

import { startSentinel, type TestNode } from '../../src/index.js';
import { DOWN_AFTER_MS, FAILOVER_TIMEOUT_MS, type Lab, MEMBERS, type Member, type Setup } from './lab.js';

export async function startBuiltInLab(domain: string, setup: Setup, seed: number): Promise<Lab> {
  const group = await startSentinel({
    clock: 'manual',
    seed,
    downAfter: DOWN_AFTER_MS,
    failoverTimeout: FAILOVER_TIMEOUT_MS,
    config: { ...setup.config, 'repl-diskless-sync-delay': 0 },
    sentinelConfig: { sentinel: [...(setup.sentinel ?? [])] },
    ...(setup.hasNames && { domain }),
  });
  const nodeOf = (member: Member) =>
    [...group.nodes, ...group.sentinels][MEMBERS.indexOf(member)] as TestNode;
  return {
    domain,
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
}

/** Members that know each other by IP addresses of their own, and are rescheduled. */
import { type Lab, MEMBERS, type Member, type Scenario } from './lab.js';
import { FAILOVER_MS, linkOf, listed, SENTINELS, saw } from './observations.js';

const KEPT = { delay: 0, data: 'kept' } as const;

const roleOf = async (lab: Lab, member: Member): Promise<unknown> =>
  ((await lab.command(member, 'ROLE')) as string[])[0];

/** Whether each Sentinel gives clients an address that a member has now. */
async function primaries(lab: Lab): Promise<string[]> {
  const seen: string[] = [];
  for (const sentinel of SENTINELS) {
    const [host] = (await lab.command(
      sentinel,
      'SENTINEL',
      'GET-MASTER-ADDR-BY-NAME',
      'mymaster',
    )) as string[];
    const member = MEMBERS.sentinel.find((one) => lab.addressOf(one).host === host);
    seen.push(member?.replace(/redis-[12]/, 'a former replica') ?? 'an old address');
  }
  return seen;
}

/** For each node of a cluster: its state, and the members that it does not list at their present addresses. */
async function views(lab: Lab): Promise<string[]> {
  const seen: string[] = [];
  for (const viewer of MEMBERS.cluster) {
    const nodes = String(await lab.command(viewer, 'CLUSTER', 'NODES'));
    const state = /cluster_state:(\w+)/.exec(String(await lab.command(viewer, 'CLUSTER', 'INFO')))?.[1];
    const stale = MEMBERS.cluster.filter((member) => !nodes.includes(` ${lab.addressOf(member).host}:`));
    seen.push(`${state}, ${stale.length > 1 ? stale.length : (stale[0] ?? 'none')} stale`);
  }
  return seen;
}

async function masterRescheduled(lab: Lab): Promise<unknown> {
  await lab.reschedule('redis-0', KEPT);
  await lab.pass(25_000);
  return { views: await views(lab), role: await roleOf(lab, 'redis-0'), link: await linkOf(lab, 'redis-3') };
}

const SCENARIOS: readonly Scenario[] = [
  {
    title: 'replica rescheduled',
    async run(lab) {
      await lab.reschedule('redis-1', KEPT);
      await lab.pass(30_000);
      return { replicas: await listed(lab, 'REPLICAS'), link: await linkOf(lab, 'redis-1') };
    },
  },
  {
    title: 'primary rescheduled',
    async run(lab) {
      await lab.reschedule('redis-0', KEPT);
      await lab.pass(FAILOVER_MS + 20_000);
      return {
        primaries: await primaries(lab),
        replicas: await listed(lab, 'REPLICAS'),
        role: await roleOf(lab, 'redis-0'),
      };
    },
  },
  {
    title: 'Sentinel rescheduled with its state',
    async run(lab) {
      await lab.reschedule('sentinel-2', KEPT);
      await lab.pass(30_000);
      return { sentinels: await listed(lab, 'SENTINELS'), events: saw(lab, '+sentinel-address-switch') };
    },
  },
  {
    title: 'all data nodes rescheduled',
    async run(lab) {
      for (const member of ['redis-0', 'redis-1', 'redis-2'] as const) await lab.reschedule(member, KEPT);
      await lab.pass(FAILOVER_MS);
      return {
        primaries: await primaries(lab),
        events: saw(lab, '+odown', '+switch-master'),
        link: await linkOf(lab, 'redis-1'),
      };
    },
  },
  {
    title: 'whole group rescheduled',
    async run(lab) {
      for (const member of MEMBERS.sentinel.toReversed()) await lab.kill(member);
      for (const member of MEMBERS.sentinel) await lab.reschedule(member, KEPT);
      const atOnce = await primaries(lab);
      await lab.pass(25_000);
      const [master] = (await lab.command('sentinel-0', 'SENTINEL', 'MASTERS')) as string[][];
      return {
        atOnce,
        later: await primaries(lab),
        isDown: String(master).includes('s_down'),
        replicas: await listed(lab, 'REPLICAS'),
      };
    },
  },
  {
    title: 'link to a wrong replica-announce-port',
    config: { 'replica-announce-port': '6390' },
    async run(lab) {
      await lab.pass(25_000);
      return listed(lab, 'REPLICAS');
    },
  },
  {
    title: 'link that waits for its next SYN',
    async run(lab) {
      for (const sentinel of SENTINELS) await lab.kill(sentinel);
      const heal = lab.blackhole('redis-0');
      await lab.command('redis-1', 'CLIENT', 'KILL', 'TYPE', 'master');
      await lab.pass(22_000);
      heal();
      await lab.pass(6000);
      const early = await linkOf(lab, 'redis-1');
      await lab.pass(12_000);
      return { early, later: await linkOf(lab, 'redis-1') };
    },
  },
  { title: 'master of a cluster rescheduled', topology: 'cluster', run: masterRescheduled },
  {
    title: 'master of a cluster rescheduled without cluster-announce-ip',
    topology: 'cluster',
    config: { 'cluster-announce-ip': '' },
    run: masterRescheduled,
  },
  {
    title: 'whole cluster rescheduled, and introduced again',
    topology: 'cluster',
    async run(lab) {
      for (const member of MEMBERS.cluster) await lab.kill(member);
      for (const member of MEMBERS.cluster) await lab.reschedule(member, KEPT);
      await lab.pass(25_000);
      const apart = await views(lab);
      for (const member of MEMBERS.cluster.slice(1)) {
        const { host, port, busPort } = lab.addressOf(member);
        await lab.command('redis-0', 'CLUSTER', 'MEET', host, port, busPort);
      }
      await lab.pass(40_000);
      return { apart, after: await views(lab) };
    },
  },
];

export const POD_SCENARIOS: readonly Scenario[] = SCENARIOS.map((scenario) => ({
  ...scenario,
  title: `own addresses: ${scenario.title}`,
  ownAddresses: true,
}));

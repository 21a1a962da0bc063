/** Sentinel groups with hostnames and announced addresses. */
import type { Lab, Scenario } from './lab.js';
import { FAILOVER_MS, linkOf, listed, named, SENTINELS, saw } from './observations.js';

const RESOLVING = ['resolve-hostnames yes', 'announce-hostnames yes'];

const failOver = (lab: Lab) => lab.command('sentinel-0', 'SENTINEL', 'FAILOVER', 'mymaster');

async function manualFailover(lab: Lab): Promise<unknown> {
  await lab.pass(12_000);
  const before = await listed(lab, 'REPLICAS');
  const reply = await failOver(lab);
  await lab.pass(35_000);
  return { before, reply, named: await named(lab), after: await listed(lab, 'REPLICAS') };
}

async function crash(lab: Lab): Promise<unknown> {
  await lab.kill('redis-0');
  await lab.pass(FAILOVER_MS);
  return {
    named: await named(lab),
    events: saw(lab, '+odown', '+switch-master', '-failover-abort-no-good-slave'),
    replicas: await listed(lab, 'REPLICAS'),
    sentinels: await listed(lab, 'SENTINELS'),
  };
}

export const SCENARIOS: readonly Scenario[] = [
  {
    title: 'wrong replica-announce-ip, manual',
    config: { 'replica-announce-ip': '127.0.0.9' },
    run: manualFailover,
  },
  { title: 'wrong replica-announce-ip, crash', config: { 'replica-announce-ip': '127.0.0.9' }, run: crash },
  {
    title: 'hostname without resolve-hostnames',
    config: { 'replica-announce-ip': 'localhost' },
    run: manualFailover,
  },
  {
    title: 'hostname with resolve-hostnames alone',
    config: { 'replica-announce-ip': 'localhost' },
    sentinel: ['resolve-hostnames yes'],
    run: manualFailover,
  },
  {
    title: 'hostname with announce-hostnames',
    config: { 'replica-announce-ip': 'localhost' },
    sentinel: RESOLVING,
    run: manualFailover,
  },
  {
    title: 'announced hostname that does not exist',
    config: { 'replica-announce-ip': 'nowhere.test' },
    sentinel: RESOLVING,
    run: manualFailover,
  },
  { title: 'wrong announce-ip of the Sentinels', sentinel: ['announce-ip 127.0.0.9'], run: crash },
  { title: 'pods with names, crash', hasNames: true, run: crash },
  {
    title: 'pods without announce-hostnames',
    hasNames: true,
    sentinel: ['announce-hostnames no'],
    run: crash,
  },
  {
    title: 'replica rescheduled',
    hasNames: true,
    async run(lab) {
      await lab.reschedule('redis-1', { delay: 20_000, data: 'kept' });
      await lab.pass(15_000);
      const meanwhile = await listed(lab, 'REPLICAS');
      await lab.pass(45_000);
      return { meanwhile, after: await listed(lab, 'REPLICAS'), link: await linkOf(lab, 'redis-1') };
    },
  },
  {
    title: 'replica rescheduled without announce-hostnames',
    hasNames: true,
    sentinel: ['announce-hostnames no'],
    async run(lab) {
      await lab.reschedule('redis-1', { delay: 0, data: 'kept' });
      await lab.pass(45_000);
      return await listed(lab, 'REPLICAS');
    },
  },
  {
    title: 'primary rescheduled, DNS late',
    hasNames: true,
    async run(lab) {
      await lab.reschedule('redis-0', { delay: 35_000, data: 'kept' });
      await lab.pass(85_000);
      return {
        named: await named(lab),
        replicas: await listed(lab, 'REPLICAS'),
        link: await linkOf(lab, 'redis-0'),
      };
    },
  },
  {
    title: 'Sentinel rescheduled without its state',
    hasNames: true,
    async run(lab) {
      await lab.reschedule('sentinel-2', { delay: 0, data: 'lost' });
      await lab.pass(30_000);
      return { sentinels: await listed(lab, 'SENTINELS'), events: saw(lab, '+sentinel-invalid-addr') };
    },
  },
  {
    title: 'name of the dead primary disappears',
    hasNames: true,
    run(lab) {
      lab.failHostname(`redis-0.${lab.domain}`, 'ENOTFOUND');
      return crash(lab);
    },
  },
  {
    title: 'names of the replicas disappear',
    hasNames: true,
    async run(lab) {
      const ends = [1, 2].map((index) => lab.failHostname(`redis-${index}.${lab.domain}`, 'ENOTFOUND'));
      await lab.kill('redis-0');
      await lab.pass(FAILOVER_MS);
      const meanwhile = saw(lab, '+promoted-slave', '+switch-master');
      for (const end of ends) end();
      await lab.pass(FAILOVER_MS);
      return { meanwhile, leader: (await named(lab)).includes('the name of a replica') };
    },
  },
  {
    title: 'DNS hangs for the dead primary',
    hasNames: true,
    async run(lab) {
      lab.failHostname(`redis-0.${lab.domain}`, 'hang');
      await lab.kill('redis-0');
      await lab.pass(FAILOVER_MS);
      return saw(lab, '+tilt', '+odown', '+switch-master');
    },
  },
  {
    title: 'replica follows a name that moves',
    hasNames: true,
    async run(lab) {
      const name = `source.${lab.domain}`;
      const endFailure = lab.failHostname(name, 'ENOTFOUND');
      for (const sentinel of SENTINELS) await lab.kill(sentinel);
      await lab.command('redis-2', 'REPLICAOF', name, 6379);
      await lab.command('redis-1', 'REPLICAOF', 'NO', 'ONE');
      for (const member of ['redis-0', 'redis-1'] as const)
        await lab.command(member, 'SET', 'source', member);
      const seen: unknown[] = [];
      const look = async (): Promise<void> => {
        await lab.pass(5000);
        seen.push([await linkOf(lab, 'redis-2'), await lab.command('redis-2', 'GET', 'source')]);
      };
      await look();
      lab.pointHostname(name, 'redis-0');
      endFailure();
      await look();
      lab.pointHostname(name, 'redis-1');
      await look();
      await lab.kill('redis-0');
      await look();
      return seen;
    },
  },
];

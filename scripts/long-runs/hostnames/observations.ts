/** What an operator sees of a Sentinel group, described in the same way for built-in nodes and real servers. */
import { type Lab, MEMBERS, type Member } from './lab.js';

export const SENTINELS = MEMBERS.sentinel.slice(3);
/** Detection, an election that may have to be repeated once, and the promotion. */
export const FAILOVER_MS = 40_000;

/** Addresses differ between the labs, and either replica may be promoted. */
function kindOf(host: unknown): string {
  return String(host)
    .replace(/^127\.76\.[\d.]+$/, 'an IP address')
    .replace(/^redis-[12]\..*/, 'the name of a replica')
    .replace(/^(\w+-\d)\..*/, '$1');
}

/** The host that each Sentinel gives to clients. */
export async function named(lab: Lab): Promise<string[]> {
  const replies = SENTINELS.map((one) => lab.command(one, 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster'));
  return (await Promise.all(replies)).map((reply) => kindOf((reply as string[])[0]));
}

export async function listed(lab: Lab, list: 'REPLICAS' | 'SENTINELS'): Promise<string[]> {
  const entries = (await lab.command('sentinel-0', 'SENTINEL', list, 'mymaster')) as string[][];
  const field = (entry: string[], name: string): string => entry[entry.indexOf(name) + 1] ?? '';
  return entries
    .map(
      (entry) =>
        `${kindOf(field(entry, 'ip'))} is ${field(entry, 'flags').includes('s_down') ? 'down' : 'up'}`,
    )
    .sort();
}

export async function linkOf(lab: Lab, replica: Member): Promise<string> {
  const [, , , state] = (await lab.command(replica, 'ROLE')) as string[];
  return state === 'connected' ? 'up' : 'down';
}

export const saw = (lab: Lab, ...events: string[]): string[] =>
  events.filter((one) => lab.events().includes(one));

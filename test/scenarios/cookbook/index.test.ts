// The scenarios in this folder cover every family of problems that users report.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

/** Families of trouble, as users of Redis Cluster clients report them; 1 has the most reports. */
const FAMILIES: readonly string[] = [
  'A failover while the client has the old slot map',
  'Refreshing the slot map fails, is stale, partial, or comes in storms',
  'Half-open connections and frozen nodes',
  'Slow nodes and late replies',
  'A pipeline that is hit in its middle',
  'Blocking commands across a failover',
  'Subscriptions, also sharded ones, that get lost',
  'Addresses that change, names in their place',
  'Slot migration: ASK, ASKING, TRYAGAIN',
  'Transactions across a redirection',
  'READONLY from a master that was demoted',
  'Reads from replicas',
  'LOADING after a restart',
  'Lost writes, split brain, two holders of a lock',
  'Executed, but the reply is lost',
  'CLUSTERDOWN windows',
  'Odd endpoints: none, empty, unknown, names, NAT',
  'Redirections in a circle',
  'NOSCRIPT on a promoted node',
  'Faults while connecting',
  'AUTH, ACL and TLS, on all nodes or on one',
  'Limits, leaks and storms of connections',
  'Races of operators and failures for one slot',
  'CROSSSLOT and hash tags',
  'Other releases, and upgrades to them',
];

const folder = import.meta.dirname;
const source = readdirSync(folder)
  .map((file) => readFileSync(join(folder, file), 'utf8'))
  .join('');
/** A suite names its family by number. */
const covered = [...source.matchAll(/\bdescribe(?:\.each\([\s\S]*?\))?\(\s*['"](\d+)\. /g)].map(
  ([, number]) => Number(number),
);

describe('the cookbook', () => {
  it.each(FAMILIES.map((name, index) => [index + 1, name] as const))(
    'has a recipe for family %i: %s',
    (number) => {
      expect(covered).toContain(number);
    },
  );

  it('has a suite in bugs.test.ts for each row of its table of bugs', () => {
    const page = readFileSync(join(folder, '../../../docs/cookbook.md'), 'utf8');
    const rows = [...page.matchAll(/^\| (.+?) \|.*\) \|$/gm)].map(([, bug]) => bug);
    const suites = [...readFileSync(join(folder, 'bugs.test.ts'), 'utf8').matchAll(/^describe\('(.+?)'/gm)];
    expect(rows).toEqual(suites.map(([, title]) => title));
  });

  it('proves each row of its table of bugs with ioredis and with node-redis', () => {
    const [, ...suites] = readFileSync(join(folder, 'bugs.test.ts'), 'utf8').split(/^describe\(/m);
    for (const suite of suites) {
      expect(suite).toMatch(/prove\(\s*'ioredis/);
      expect(suite).toMatch(/prove\(\s*'node-redis/);
    }
  });
});

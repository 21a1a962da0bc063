/** CLUSTER HELP. The syntax lines match Redis's, because tools parse them; the descriptions are our own. */
import type { RedisVersion } from '../../releases/releases.js';
import { isSince, type Since, since, until } from '../../releases/since.js';
import type { Command } from '../command.js';
import { helpReply } from '../help.js';
import { requiringClusterMode } from './subcommand.js';

const is70 = until('7.2');

interface HelpEntry {
  readonly syntax: string;
  readonly text: readonly string[];
  /** Replaces `text` before 7.2. */
  readonly text70?: readonly string[];
  readonly since?: Since;
}

const ENTRIES: readonly HelpEntry[] = [
  { syntax: 'ADDSLOTS <slot> [<slot> ...]', text: ['Make this node the owner of slots that have none.'] },
  {
    syntax: 'ADDSLOTSRANGE <start slot> <end slot> [<start slot> <end slot> ...]',
    text: ['As ADDSLOTS, for every slot from <start slot> to <end slot>.'],
  },
  { syntax: 'BUMPEPOCH', text: ['Take the next config epoch.'] },
  { syntax: 'COUNT-FAILURE-REPORTS <node-id>', text: ['How many masters report <node-id> as failing.'] },
  { syntax: 'COUNTKEYSINSLOT <slot>', text: ['How many keys of <slot> are here.'] },
  { syntax: 'DELSLOTS <slot> [<slot> ...]', text: ['Forget who owns the slots.'] },
  {
    syntax: 'DELSLOTSRANGE <start slot> <end slot> [<start slot> <end slot> ...]',
    text: ['As DELSLOTS, for every slot from <start slot> to <end slot>.'],
  },
  { syntax: 'FAILOVER [FORCE|TAKEOVER]', text: ['Make this replica take over from its master.'] },
  { syntax: 'FORGET <node-id>', text: ['Drop a node from the table of known nodes.'] },
  { syntax: 'GETKEYSINSLOT <slot> <count>', text: ['List up to <count> keys of <slot>.'] },
  { syntax: 'FLUSHSLOTS', text: ['Give up all slots of this node.'] },
  { syntax: 'INFO', text: ['State and statistics of the cluster.'] },
  { syntax: 'KEYSLOT <key>', text: ['The slot that <key> hashes to.'] },
  { syntax: 'MEET <ip> <port> [<bus-port>]', text: ['Start a handshake with another node.'] },
  { syntax: 'MYID', text: ['The id of this node.'] },
  { syntax: 'MYSHARDID', text: ['The id of the shard of this node.'], since: '7.2.0' },
  {
    syntax: 'NODES',
    text: [
      'One line for each known node:',
      '<id> <ip:port@bus-port[,hostname]> <flags> <master> <pings> <pongs> <epoch> <link> <slot> ...',
    ],
    text70: [
      'One line for each known node:',
      '<id> <ip:port> <flags> <master> <pings> <pongs> <epoch> <link> <slot> ...',
    ],
  },
  { syntax: 'REPLICATE <node-id>', text: ['Become a replica of <node-id>.'] },
  { syntax: 'RESET [HARD|SOFT]', text: ['Forget the cluster; HARD: the own id and epochs as well.'] },
  { syntax: 'SET-CONFIG-EPOCH <epoch>', text: ['Set the first config epoch of a new node.'] },
  {
    syntax: 'SETSLOT <slot> (IMPORTING <node-id>|MIGRATING <node-id>|STABLE|NODE <node-id>)',
    text: ['Open or close a slot for migration, or name its owner.'],
  },
  { syntax: 'REPLICAS <node-id>', text: ['The replicas of <node-id>, as lines of NODES.'] },
  { syntax: 'SAVECONFIG', text: ['Write nodes.conf now.'] },
  {
    syntax: 'SLOTS',
    text: [
      'Ranges of slots. Each range holds:',
      'start, end, then address, port and id of master and replicas',
    ],
  },
  {
    syntax: 'SLOT-STATS',
    text: ['How the slots of this shard are used.'],
    since: { redis: '8.2.0', valkey: '8.0.0' },
  },
  { syntax: 'SHARDS', text: ['Shards with their ranges of slots and their nodes.'] },
  {
    syntax: 'LINKS',
    text: ['The connections of the cluster bus.', 'Each element is a map that describes one connection'],
  },
  {
    syntax:
      'MIGRATESLOTS SLOTSRANGE start-slot end-slot [start-slot end-slot ...] NODE node-id [SLOTSRANGE start-slot end-slot [start-slot end-slot ...] NODE node-id ...]',
    text: ['Hand slots over to other nodes, each range in one piece.'],
    since: { valkey: '9.0.0' },
  },
  { syntax: 'CANCELSLOTMIGRATIONS ALL', text: ['Let the slots stay here.'], since: { valkey: '9.0.0' } },
  {
    syntax: 'GETSLOTMIGRATIONS',
    text: ['Migrations that go on or ended lately.'],
    since: { valkey: '9.0.0' },
  },
  {
    syntax: 'MIGRATION IMPORT <start-slot end-slot [start-slot end-slot ...]> |',
    text: ['STATUS [ID <task-id> | ALL] | CANCEL [ID <task-id> | ALL]', 'Take over slots in one piece.'],
    since: { redis: '8.4.0' },
  },
];

/** Since Redis 7.4 and Valkey 8, CLUSTER HELP lists most read-only subcommands first: those in `READS`. */
const beginsWithReads = since({ redis: '7.4.0', valkey: '8.0.0' });
const READS =
  /^(COUNTKEYSINSLOT|GETKEYSINSLOT|INFO|KEYSLOT|MYID|MYSHARDID|NODES|REPLICAS|SLOTS|SLOT-STATS|SHARDS)\b/;
const READS_FIRST = [
  ...ENTRIES.filter(({ syntax }) => READS.test(syntax)),
  ...ENTRIES.filter(({ syntax }) => !READS.test(syntax)),
];

function helpLines(version: RedisVersion): string[] {
  const lines: string[] = [];
  for (const { syntax, text, text70, since } of beginsWithReads(version) ? READS_FIRST : ENTRIES) {
    if (since !== undefined && !isSince(version, since)) continue;
    const explained = is70(version) ? (text70 ?? text) : text;
    lines.push(syntax, ...explained.map((line) => `    ${line}`));
  }
  return lines;
}

export const helpCommands = [
  {
    name: 'help',
    summary: 'Lists the subcommands of CLUSTER.',
    since: '5.0.0',
    group: 'cluster',
    complexity: 'O(1)',
    arity: 2,
    flags: ['loading', 'stale'],
    run: requiringClusterMode((_cluster, argv, context) =>
      helpReply(context, argv, helpLines(context.node.version)),
    ),
  },
] as const satisfies readonly Command[];

/** SENTINEL and its subcommands. https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/#sentinel-commands */

import type { Command } from '../../commands/command.js';
import { helpReply } from '../../commands/help.js';
import { keywordOf } from '../../commands/keywords.js';
import { lifecycleLogLevel } from '../../releases/lifecycle-log-level.js';
import { inValkey, isSince, type Since, since, until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { NOT_AN_INTEGER, wrongArity } from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply, NULL_ARRAY, OK, type Reply, SimpleString } from '../../resp/reply.js';
import { globMatches } from '../../structures/glob.js';
import { murmurHash32 } from '../../structures/murmur-hash.js';
import { majorityOf, vote } from '../election.js';
import { selectReplica, startFailover } from '../failover.js';
import type { MonitoredInstance, MonitoredPrimary } from '../instances.js';
import { sentinelOf } from '../sentinel.js';
import { hasCoordinatedFailover, type SentinelState } from '../state.js';
import {
  saveAndReply,
  sentinelConfigCommand,
  sentinelDebug,
  sentinelMonitor,
  sentinelSet,
  simulateFailure,
} from './configure.js';
import { describeInstance } from './describe.js';

type Args = readonly ByteString[];
/** A subcommand's handler. `args` begin after the subcommand's name. */
type Handler = (state: SentinelState, args: Args) => Reply;
type Subcommand = Command & { readonly usage: string };

const FLAGS = ['admin', 'sentinel', 'only_sentinel'] as const;
const NO_SUCH_PRIMARY = new ErrorReply('ERR No such master with that name');

/** The complexities that COMMAND DOCS shows. Other subcommands are O(1). */
const COMPLEXITIES: Readonly<Record<string, string | undefined>> = {
  ckquorum: undefined,
  failover: undefined,
  'pending-scripts': undefined,
  'simulate-failure': undefined,
  config: 'O(N) in the number of parameters',
  debug: 'O(N) in the number of periods',
  'info-cache': 'O(N) in the number of instances',
  masters: 'O(N) in the number of primaries',
  reset: 'O(N) in the number of primaries',
  replicas: 'O(N) in the number of replicas',
  slaves: 'O(N) in the number of replicas',
  sentinels: 'O(N) in the number of Sentinels',
};

/** Declares a subcommand. `usage` is its name and arguments, as HELP shows them. */
function subcommand(
  usage: string,
  arity: number,
  first: Since,
  summary: string,
  handler: Handler,
): Subcommand {
  const name = usage.split(' ')[0]!.toLowerCase();
  const complexity = name in COMPLEXITIES ? COMPLEXITIES[name] : 'O(1)';
  return {
    name,
    usage,
    summary,
    since: first,
    ...(complexity !== undefined && { complexity }),
    group: 'sentinel',
    arity,
    flags: FLAGS,
    run: ({ node }, argv) => handler(sentinelOf(node), argv.slice(2)),
  };
}

/** Wraps the handler of a subcommand whose first argument names a primary. */
function onPrimary(handler: (state: SentinelState, primary: MonitoredPrimary, args: Args) => Reply): Handler {
  return (state, [name = '', ...args]) => {
    const primary = state.primaries.get(name);
    return primary === undefined ? NO_SUCH_PRIMARY : handler(state, primary, args);
  };
}

/**
 * Redis lists instances in the order of a hash table, which differs in each process, and clients try them in that order. The
 * run id stands for the table's seed. Ports are left out of the hash, because they differ between runs of one seed. Sentinels
 * that share a machine keep the order of insertion, on which seeded tests rely.
 */
function inListedOrder({ host, node }: SentinelState, instances: MonitoredInstance[]): MonitoredInstance[] {
  if (host.ownIp == null) return instances;
  const seed = Number.parseInt(node.runId.slice(0, 8), 16);
  const rankOf = (instance: MonitoredInstance): number =>
    murmurHash32(Buffer.from(instance.kind === 'slave' ? instance.address.host : instance.name), seed);
  return instances.sort((a, b) => rankOf(a) - rankOf(b));
}

function describeAll(state: SentinelState, instances: ReadonlyMap<string, MonitoredInstance>): Reply {
  return inListedOrder(state, [...instances.values()])
    .filter((instance) => instance.kind !== 'slave' || instance.isAnnounced)
    .map((instance) => describeInstance(state, instance));
}

const listReplicas = onPrimary((state, { replicas }) => describeAll(state, replicas));

/** The subcommands that Valkey also offers with PRIMARY instead of MASTER in their names. */
const WITH_MASTER = [
  subcommand(
    'GET-MASTER-ADDR-BY-NAME <name>',
    3,
    '2.8.4',
    'Returns the host and port of a primary.',
    (state, [name = '']) => {
      const address = state.primaries.get(name)?.currentAddress;
      if (address === undefined) return NULL_ARRAY;
      const { host, port } = state.clientView(address);
      return [host, String(port)];
    },
  ),
  subcommand(
    'IS-MASTER-DOWN-BY-ADDR <ip> <port> <current-epoch> <runid>',
    6,
    '2.8.4',
    'Says whether a primary is down, and votes for a leader.',
    isPrimaryDown,
  ),
  subcommand('MASTER <name>', 3, '2.8.4', 'Describes a primary.', onPrimary(describeInstance)),
  subcommand('MASTERS', 2, '2.8.4', 'Describes all monitored primaries.', (state) =>
    describeAll(state, state.primaries),
  ),
];

const SUBCOMMANDS: readonly Subcommand[] = [
  ...WITH_MASTER.flatMap((command): Subcommand[] => {
    const usage = command.usage.replace('MASTERS', 'PRIMARIES').replace('MASTER', 'PRIMARY');
    const [name = ''] = usage.split(' ');
    const deprecated = { since: { valkey: '8.0.0' }, replacedBy: `\`SENTINEL ${name}\`` };
    return [
      { ...command, variants: [[inValkey, { deprecated }]] },
      { ...command, usage, name: name.toLowerCase(), since: { valkey: '8.0.0' } },
    ];
  }),
  subcommand(
    'CKQUORUM <name>',
    3,
    '2.8.4',
    'Checks that enough Sentinels are up for a failover.',
    onPrimary(checkQuorum),
  ),
  {
    ...subcommand(
      'CONFIG GET <pattern> | SET <parameter> <value>',
      -4,
      '6.2.0',
      'Reads or changes global settings.',
      sentinelConfigCommand,
    ),
    variants: [
      [until('7.2'), { arity: -3 }],
      [since('7.2'), { history: [['7.2.0', 'Accepts several parameters.']] }],
    ],
  },
  subcommand(
    'DEBUG [<parameter> <milliseconds> ...]',
    -2,
    '7.0.0',
    'Lists or changes the internal periods.',
    sentinelDebug,
  ),
  {
    ...subcommand('FAILOVER <name>', 3, '2.8.4', 'Starts a failover of a primary.', failOver),
    variants: [
      [hasCoordinatedFailover, { arity: -3, history: [[{ valkey: '9.0.0' }, 'Added `COORDINATED`.']] }],
    ],
  },
  subcommand('FLUSHCONFIG', 2, '2.8.4', 'Rewrites the configuration file.', saveAndReply),
  subcommand(
    'INFO-CACHE <name> [<name> ...]',
    -3,
    '3.2.0',
    'Returns the last INFO of primaries and their replicas.',
    infoCache,
  ),
  subcommand(
    'MONITOR <name> <ip> <port> <quorum>',
    6,
    '2.8.4',
    'Starts monitoring a primary.',
    sentinelMonitor,
  ),
  subcommand('MYID', 2, '6.2.0', 'Returns the ID of this Sentinel.', ({ myId }) => myId),
  subcommand('PENDING-SCRIPTS', 2, '2.8.4', 'Lists the scripts that wait to be run.', () => []),
  subcommand('REMOVE <name>', 3, '2.8.4', 'Stops monitoring a primary.', onPrimary(remove)),
  subcommand('REPLICAS <name>', 3, '5.0.0', 'Describes the replicas of a primary.', listReplicas),
  subcommand(
    'RESET <pattern>',
    3,
    '2.8.4',
    'Forgets the replicas, Sentinels and state of matching primaries.',
    reset,
  ),
  subcommand(
    'SENTINELS <name>',
    3,
    '2.8.4',
    'Describes the other Sentinels of a primary.',
    onPrimary((state, { sentinels }) => describeAll(state, sentinels)),
  ),
  subcommand(
    'SET <name> <option> <value> [<option> <value> ...]',
    -5,
    '2.8.4',
    'Changes the settings of a primary.',
    onPrimary(sentinelSet),
  ),
  subcommand(
    'SIMULATE-FAILURE [CRASH-AFTER-ELECTION] [CRASH-AFTER-PROMOTION] [HELP]',
    -3,
    '3.2.0',
    'Makes this Sentinel crash during a failover.',
    simulateFailure,
  ),
  {
    ...subcommand('SLAVES <name>', 3, '2.8.0', 'The former name of REPLICAS.', listReplicas),
    deprecated: { since: '5.0.0', replacedBy: '`SENTINEL REPLICAS`' },
  },
];

export const sentinelCommand: Command = {
  name: 'sentinel',
  summary: 'The commands of a Sentinel.',
  since: '2.8.4',
  group: 'sentinel',
  complexity: 'Depends on the subcommand.',
  arity: -2,
  flags: FLAGS,
  subcommands: [
    ...SUBCOMMANDS,
    {
      name: 'help',
      summary: 'Lists the subcommands.',
      since: '6.2.0',
      group: 'sentinel',
      complexity: 'O(1)',
      arity: 2,
      flags: ['loading', 'stale', 'sentinel', 'only_sentinel'],
      run(context, argv) {
        const { version } = context.node;
        const isOutdated = (name: string): boolean =>
          name === 'slaves' || (inValkey(version) && name.includes('master'));
        const known = SUBCOMMANDS.filter((one) => isSince(version, one.since) && !isOutdated(one.name));
        return helpReply(
          context,
          argv,
          known.flatMap(({ usage, summary }) => [usage, `    ${summary}`]),
        );
      },
    },
  ],
};

function isPrimaryDown(
  state: SentinelState,
  [host = '', portText = '', epochText = '', candidate = '']: Args,
): Reply {
  const port = parseInteger(portText);
  const epoch = parseInteger(epochText);
  if (port === null || epoch === null) return NOT_AN_INTEGER;
  const asked = state.addressOf(host, Number(port));
  const primary = [...state.primaries.values()].find(({ address }) => address.equals(asked));
  const isDown = Number(primary?.isSdown === true && !state.isTilted);
  if (primary === undefined || candidate === '*') return [isDown, '*', 0];
  vote(state, primary, Number(epoch), candidate);
  return [isDown, primary.leader ?? '*', BigInt(primary.leaderEpoch)];
}

function checkQuorum(_state: SentinelState, primary: MonitoredPrimary): Reply {
  const usable = 1 + [...primary.sentinels.values()].filter(({ isSdown }) => !isSdown).length;
  const missed = [
    ...(usable < primary.quorum ? ['specified quorum for this master'] : []),
    ...(usable < majorityOf(primary) ? ['majority and authorize a failover'] : []),
  ].map((goal) => `Not enough available Sentinels to reach the ${goal}`);
  return missed.length === 0
    ? new SimpleString(`OK ${usable} usable Sentinels. Quorum and failover authorization can be reached`)
    : new ErrorReply(`NOQUORUM ${usable} usable Sentinels. ${missed.join('. ')}`);
}

function failOver(state: SentinelState, [name = '', option, ...extra]: Args): Reply {
  if (extra.length > 0) return wrongArity('sentinel|failover');
  const { version } = state.node;
  const primary = state.primaries.get(name);
  if (primary === undefined) return NO_SUCH_PRIMARY;
  if (option !== undefined) {
    if (keywordOf(option) !== 'coordinated') return new ErrorReply('ERR Unknown failover option specified');
    if (primary.isInOwnFailover === null)
      return new ErrorReply('NOGOODPRIMARY Primary does not support FAILOVER command');
  }
  if (primary.failover !== null) return new ErrorReply('INPROG Failover already in progress');
  if (selectReplica(state, primary) === null)
    return new ErrorReply('NOGOODSLAVE No suitable replica to promote');
  state.node.log(lifecycleLogLevel(version), `Executing user requested FAILOVER of '${name}'`);
  if (hasCoordinatedFailover(version)) {
    // Flag the primary as down, because only then are votes requested. If it is healthy, the next tick publishes
    // -sdown.
    primary.isSdown = true;
    primary.sdownAtMs = state.nowMs;
  }
  startFailover(state, primary, option === undefined ? 'forced' : 'coordinated');
  return OK;
}

function infoCache({ primaries, nowMs }: SentinelState, names: Args): Reply {
  return [...new Set(names)].flatMap((name): Reply[] => {
    const primary = primaries.get(name);
    if (primary === undefined) return [];
    return [
      name,
      [primary, ...primary.replicas.values()].map(({ infoAtMs, info }) => [
        infoAtMs === 0 ? 0 : nowMs - infoAtMs,
        info,
      ]),
    ];
  });
}

function remove(state: SentinelState, primary: MonitoredPrimary): Reply {
  state.report('warning', '-monitor', primary);
  for (const instance of primary.instances) instance.release();
  state.primaries.delete(primary.name);
  return saveAndReply(state);
}

function reset(state: SentinelState, [pattern = '']: Args): Reply {
  const matching = [...state.primaries.values()].filter(({ name }) => globMatches(pattern, name));
  for (const primary of matching) {
    for (const id of [...primary.sentinels.keys()]) primary.removeSentinel(id);
    primary.reset(state.nowMs);
    state.report('warning', '+reset-master', primary);
  }
  return matching.length;
}

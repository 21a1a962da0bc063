/** HOTKEYS: which keys take the most time and traffic. https://redis.io/docs/latest/commands/hotkeys/ */
import { SLOT_COUNT } from '../../cluster/constants.js';
import { ErrorReply, MapReply, OK, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { helpReply } from '../help.js';
import { HotKeys } from './hot-keys.js';
import { parseHotKeysOptions } from './hotkeys-arguments.js';
import type { InfoLines } from './info/section.js';

const SINCE = { redis: '8.6.0' };
const ALREADY_RUNNING = new ErrorReply('ERR hotkey tracking session already in progress');
const STILL_RUNNING = new ErrorReply('ERR hotkey tracking session in progress, stop tracking first');

const HELP = [
  'START <METRICS count [CPU] [NET]> [COUNT k] [DURATION duration] [SAMPLE ratio] [SLOTS count slot...]',
  '    Begin to count the use of keys.',
  '    * METRICS count [CPU] [NET]',
  '        How many of these, and which:',
  '        - CPU: the time that commands take',
  '        - NET: the bytes of requests and replies',
  '    * COUNT k',
  '        How many keys are told. Default: 10',
  '    * DURATION duration',
  '        Seconds until it ends by itself; 0: it does not. Default: 0',
  '    * SAMPLE ratio',
  '        One command in so many counts. Default: 1',
  '    * SLOTS count slot...',
  '        Only keys of these slots, in cluster mode. Default: all',
  'STOP',
  '    Count no more; what was counted stays.',
  'GET',
  '    The keys with the most use, and sums.',
  'RESET',
  '    Forget what was counted;',
  '    only after STOP.',
];

const common = {
  since: SINCE,
  group: 'server',
  complexity: 'O(1)',
  arity: 2,
  flags: ['admin', 'noscript'],
  tips: ['request_policy:special'],
} as const;

export const hotkeys = {
  name: 'hotkeys',
  summary: 'A container for commands that find the keys with the most use.',
  since: SINCE,
  group: 'server',
  complexity: 'Depends on subcommand.',
  arity: -2,
  flags: [],
  subcommands: [
    {
      ...common,
      name: 'start',
      summary: 'Begins to count the use of keys.',
      arity: -2,
      run({ node, nowMs }, argv) {
        const options = parseHotKeysOptions(argv, node.cluster?.state.myself.slots ?? null);
        if (runningIn(node, nowMs)) return ALREADY_RUNNING;
        if (options instanceof ErrorReply) return options;
        node.hotKeys = new HotKeys(options, nowMs);
        return OK;
      },
    },
    {
      ...common,
      name: 'stop',
      summary: 'Ends the counting.',
      run({ node, nowMs }) {
        if (!runningIn(node, nowMs)) return null;
        node.hotKeys?.stop(nowMs);
        return OK;
      },
    },
    {
      ...common,
      name: 'reset',
      summary: 'Forgets what was counted.',
      run({ node, nowMs }) {
        if (runningIn(node, nowMs)) return STILL_RUNNING;
        node.hotKeys = null;
        return OK;
      },
    },
    {
      ...common,
      name: 'get',
      summary: 'The keys with the most use.',
      complexity: 'O(K) where K is the number of hotkeys returned.',
      tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'],
      run: ({ node, nowMs }) => (node.hotKeys ? [describe(node.hotKeys, nowMs, node)] : null),
    },
    {
      ...common,
      name: 'help',
      summary: 'Lists the subcommands.',
      since: { redis: '8.6.1' },
      flags: ['loading', 'stale'],
      tips: [],
      run: (context, argv) => helpReply(context, argv, HELP),
    },
  ],
} as const satisfies Command;

function runningIn(node: CommandContext['node'], nowMs: number): boolean {
  return node.hotKeys != null && node.hotKeys.endedAtMs(nowMs) === null;
}

function describe(hotKeys: HotKeys, nowMs: number, { cluster }: CommandContext['node']): Reply {
  const shard = cluster === null ? null : (cluster.state.myMaster ?? cluster.state.myself);
  const { options, all, selected, sampled, startedAtMs } = hotKeys;
  const { countsCpu, countsNet, slots, sampleRatio } = options;
  const endedAtMs = hotKeys.endedAtMs(nowMs);
  const isSampled = slots !== null && sampleRatio > 1;
  return new MapReply([
    ...['tracking-active', endedAtMs === null ? 1 : 0, 'sample-ratio', sampleRatio],
    ...[
      'selected-slots',
      rangesOf(
        slots ??
          (shard === null ? null : [...Array(SLOT_COUNT).keys()].filter((slot) => shard.slots.has(slot))),
      ),
    ],
    ...(isSampled ? ['sampled-commands-selected-slots-us', sampled.us] : []),
    ...(slots === null ? [] : ['all-commands-selected-slots-us', selected.us]),
    ...['all-commands-all-slots-us', all.us],
    ...(isSampled ? ['net-bytes-sampled-commands-selected-slots', sampled.bytes] : []),
    ...(slots === null ? [] : ['net-bytes-all-commands-selected-slots', selected.bytes]),
    ...['net-bytes-all-commands-all-slots', all.bytes],
    ...['collection-start-time-unix-ms', Math.floor(startedAtMs)],
    ...['collection-duration-ms', Math.floor((endedAtMs ?? nowMs) - startedAtMs)],
    ...(countsCpu
      ? ['total-cpu-time-user-ms', Math.floor(sampled.us / 1000), 'total-cpu-time-sys-ms', 0]
      : []),
    ...(countsNet ? ['total-net-bytes', sampled.bytes] : []),
    ...(countsCpu ? ['by-cpu-time-us', hotKeys.hottest('us').flat()] : []),
    ...(countsNet ? ['by-net-bytes', hotKeys.hottest('bytes').flat()] : []),
  ]);
}

/** Groups slots into ranges. A lone slot is a single number. */
function rangesOf(slots: readonly number[] | null): Reply[] {
  if (slots === null) return [[0, SLOT_COUNT - 1]];
  const ranges: number[][] = [];
  for (const slot of slots) {
    const last = ranges.at(-1);
    if (last !== undefined && last.at(-1) === slot - 1) last[1] = slot;
    else ranges.push([slot]);
  }
  return ranges;
}

export function hotkeysSection({ node, nowMs }: CommandContext): InfoLines {
  const { hotKeys } = node;
  if (hotKeys == null) return [];
  return [
    ['hotkeys-tracking-active', hotKeys.endedAtMs(nowMs) === null ? 1 : 0],
    ['hotkeys-cmd-cpu-time', hotKeys.sampled.us],
  ];
}

/** The declaration of XINFO with its subcommands. https://redis.io/docs/latest/commands/xinfo/ */

import { until } from '../../releases/since.js';
import type { Command } from '../command.js';
import { helpReply } from '../help.js';
import { oneKey } from '../key-specs.js';
import { runXinfoConsumers, runXinfoGroups, runXinfoStream, xinfoErrorBefore70 } from './info.js';

const HELP = [
  'CONSUMERS <key> <groupname>',
  '    Show the consumers of <groupname>.',
  'GROUPS <key>',
  '    Show the consumer groups of the stream.',
  'STREAM <key> [FULL [COUNT <count>]',
  '    Show what there is to know about the stream.',
];

const groups = {
  name: 'groups',
  summary: 'Lists the consumer groups of a stream.',
  since: '5.0.0',
  group: 'stream',
  complexity: 'O(1)',
  arity: 3,
  flags: ['readonly'],
  aclCategories: ['stream'],
  keySpecs: [oneKey(2, 'RO', 'access')],
  history: [['7.0.0', 'Added `entries-read` and `lag`.']],
  run: runXinfoGroups,
} as const satisfies Command;

export const xinfo = {
  name: 'xinfo',
  summary: 'Holds the commands that look into streams.',
  since: '5.0.0',
  group: 'stream',
  complexity: 'That of the subcommand.',
  arity: -2,
  flags: [],
  variants: [[until('7.0'), { run: xinfoErrorBefore70 }]],
  subcommands: [
    {
      ...groups,
      name: 'consumers',
      summary: 'Lists the consumers of a group.',
      arity: 4,
      tips: ['nondeterministic_output'],
      history: [['7.2.0', 'Added `inactive`.']],
      run: runXinfoConsumers,
    },
    groups,
    {
      name: 'help',
      summary: 'Lists the subcommands.',
      since: '5.0.0',
      group: 'stream',
      complexity: 'O(1)',
      arity: 2,
      flags: ['loading', 'stale'],
      aclCategories: ['stream'],
      run: (context, argv) => helpReply(context, argv, HELP),
    },
    {
      ...groups,
      name: 'stream',
      summary: 'Describes a stream, with `FULL` including its entries and groups.',
      arity: -3,
      history: [
        ['6.0.0', 'Added `FULL`.'],
        [
          '7.0.0',
          'Added `max-deleted-entry-id`, `entries-added`, `recorded-first-entry-id`, `entries-read` and `lag`.',
        ],
        ['7.2.0', 'Added `active-time`; `seen-time` includes unsuccessful attempts.'],
        [{ redis: '8.6.0' }, 'What is known of producers came.'],
        [{ redis: '8.8.0' }, 'Added `nacked-count`.'],
      ],
      run: runXinfoStream,
    },
  ],
} as const satisfies Command;

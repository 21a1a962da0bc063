/** TIME, LASTSAVE, LOLWUT and SHUTDOWN: the process as a whole. https://redis.io/docs/latest/commands/shutdown/ */

import { releaseOf } from '../../releases/releases.js';
import { perRelease, since, until } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import {
  SHUTDOWN_FAILOVER_WITHOUT_CLUSTER,
  SHUTDOWN_MAY_NOT_BLOCK,
  SYNTAX_ERROR,
} from '../../resp/errors/index.js';
import { type Reply, VerbatimReply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';

/** Before 7.2, TIME advances within a script. */
const reportsTimeInScripts = until('7.2');

const US_PER_SECOND = 1_000_000;

/** The version line that ends the output of LOLWUT. */
const LINE_OF_REDIS = 'Redis ver. ';
const versionLine = perRelease(LINE_OF_REDIS, [since({ valkey: '9.0' }), 'Valkey ver.']);
/** The arguments of LOLWUT VERSION ('' for none) for which Valkey 9 prints a space before the version number. */
const PICTURES = ['', '5', '6', '9'];

export const processCommands = [
  {
    name: 'time',
    summary: 'The time of the server.',
    since: '2.6.0',
    group: 'server',
    complexity: 'O(1)',
    arity: 1,
    flags: ['loading', 'stale', 'fast'],
    tips: ['nondeterministic_output'],
    run(context) {
      const { node } = context;
      const nowUs = reportsTimeInScripts(node.version) ? node.clock.nowUs() : context.nowUs;
      return [String(Math.floor(nowUs / US_PER_SECOND)), String(nowUs % US_PER_SECOND)];
    },
  },
  {
    name: 'lastsave',
    summary: 'When the dataset was last saved, as Unix time.',
    since: '1.0.0',
    group: 'server',
    complexity: 'O(1)',
    arity: 1,
    flags: ['loading', 'stale', 'fast'],
    aclCategories: ['admin', 'dangerous'],
    tips: ['nondeterministic_output'],
    // Before the first save, Redis gives the time of its start.
    run: ({ node }) => Math.floor(node.persistence.rdb.lastSaveMs / 1000),
  },
  {
    name: 'lolwut',
    summary: 'Returns the version.',
    since: '5.0.0',
    group: 'server',
    arity: -1,
    flags: ['readonly', 'fast'],
    run({ node: { version, saysValkey } }, argv) {
      const line = saysValkey ? versionLine(version) : LINE_OF_REDIS;
      const space = line.endsWith('.') && PICTURES.includes(argv[2] ?? '') ? ' ' : '';
      return new VerbatimReply('txt', `${line}${space}${releaseOf(version).number}\n`);
    },
  },
  {
    name: 'shutdown',
    summary: 'Shuts down the server.',
    since: '1.0.0',
    group: 'server',
    complexity:
      'O(N) when saving, where N is the total number of keys in all databases when saving data, otherwise O(1)',
    arity: -1,
    flags: ['admin', 'noscript', 'loading', 'stale', 'no_multi', 'sentinel', 'allow_busy'],
    history: [
      ['7.0.0', 'Modifiers `NOW`, `FORCE` and `ABORT`.'],
      [{ valkey: '9.0.0' }, 'The words `SAFE` and `FAILOVER`.'],
    ],
    run: shutdown,
  },
] as const satisfies readonly Command[];

const shutdownModifiers = perRelease(
  ['nosave', 'save', 'now', 'force', 'abort'],
  [until('7.0'), ['nosave', 'save']],
  [since({ valkey: '9.0' }), ['nosave', 'save', 'now', 'force', 'abort', 'safe', 'failover']],
);

function shutdown({ node, session }: CommandContext, argv: readonly ByteString[]): Reply {
  const modifiers = new Set(argv.slice(1).map((arg) => toLowerAscii(asCString(arg))));
  if ([...modifiers].some((modifier) => !shutdownModifiers(node.version).includes(modifier)))
    return SYNTAX_ERROR;
  const aborts = modifiers.has('abort');
  if ((aborts && modifiers.size > 1) || (modifiers.has('save') && modifiers.has('nosave')))
    return SYNTAX_ERROR;
  if (modifiers.has('failover') && node.cluster === null) return SHUTDOWN_FAILOVER_WITHOUT_CLUSTER;
  if (aborts) return node.shutdown.abort();
  if (!modifiers.has('now') && session.transaction !== null) return SHUTDOWN_MAY_NOT_BLOCK;
  // Nothing can be saved while a script is busy, so NOSAVE is required.
  const busy = node.scripting?.busyError ?? null;
  if (busy !== null && !modifiers.has('nosave')) return busy;
  return node.shutdown.request([...modifiers], session);
}

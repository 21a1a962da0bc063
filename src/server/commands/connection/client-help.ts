/** CLIENT HELP. The syntax lines match Redis's, because tools parse them; the descriptions are our own. */

import type { RedisVersion } from '../../releases/releases.js';
import { isSince, type Since } from '../../releases/since.js';
import type { Command } from '../command.js';
import { helpReply } from '../help.js';

export const clientHelp = {
  name: 'help',
  summary: 'Lists the subcommands of CLIENT.',
  since: '5.0.0',
  group: 'connection',
  complexity: 'O(1)',
  arity: 2,
  flags: ['loading', 'stale', 'sentinel'],
  aclCategories: ['connection'],
  run: (context, argv) =>
    helpReply(context, argv, [
      'CACHING (YES|NO)',
      '    Track the keys of the next command, or not, in OPTIN and OPTOUT mode.',
      ...(isSince(context.node.version, { valkey: '8.0.0' }) ? CAPA_LINES : []),
      'GETREDIR',
      '    The id of the client that gets the invalidation messages.',
      'GETNAME',
      '    The name of this connection.',
      'ID',
      '    The id of this connection.',
      'INFO',
      '    Describe this connection.',
      'KILL <ip:port>',
      '    Close the connection from <ip:port>.',
      'KILL <option> <value> [<option> <value> [...]]',
      '    Close every connection that fits all of:',
      '    * ADDR (<ip:port>|<unixsocket>:0)',
      '      The address it comes from.',
      '    * LADDR (<ip:port>|<unixsocket>:0)',
      '      The address of ours that it came to.',
      '    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)',
      '      What the client is.',
      '    * USER <username>',
      '      Who it is logged in as.',
      '    * SKIPME (YES|NO)',
      '      Spare this connection (it is spared unless NO is said).',
      ...filterLines(context.node.version, { redis: '7.4.0', valkey: '8.0.0' }),
      'LIST [options ...]',
      '    Describe the connections that fit:',
      '    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)',
      '      What the client is.',
      ...(isSince(context.node.version, { valkey: '8.1.0' }) ? LIST_LINES : []),
      ...filterLines(context.node.version, { valkey: '8.1.0' }),
      'UNPAUSE',
      '    End the pause of clients.',
      'PAUSE <timeout> [WRITE|ALL]',
      '    Hold back commands, or only writes, for <timeout> milliseconds.',
      'REPLY (ON|OFF|SKIP)',
      '    Which replies this connection gets.',
      'SETNAME <name>',
      '    Name this connection.',
      ...(isSince(context.node.version, '7.2') ? SETINFO_LINES : []),
      'UNBLOCK <clientid> [TIMEOUT|ERROR]',
      '    Unblock a client that is waiting in a blocking command.',
      'TRACKING (ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> [...]]',
      '         [OPTIN] [OPTOUT] [NOLOOP]',
      '    Get invalidation messages for changed keys.',
      'TRACKINGINFO',
      '    What this connection asked of TRACKING.',
      'NO-EVICT (ON|OFF)',
      '    Keep this connection when clients use too much memory.',
      ...(isSince(context.node.version, '7.2') ? NO_TOUCH_LINES : []),
      ...(isSince(context.node.version, { valkey: '8.1.0' }) ? IMPORT_LINES : []),
    ]),
} as const satisfies Command;

const SETINFO_LINES = [
  'SETINFO <option> <value>',
  '    Say what the client library is:',
  '    * LIB-NAME: its name.',
  '    * LIB-VER: its version.',
];

const NO_TOUCH_LINES = ['NO-TOUCH (ON|OFF)', '    Do not count what this connection does as uses of keys.'];

const CAPA_LINES = [
  'CAPA <option> [options...]',
  '    Say what this connection can do:',
  '    * REDIRECT',
  '      It follows a replica to its master.',
];

const IMPORT_LINES = [
  'IMPORT-SOURCE (ON|OFF)',
  '    What this connection writes comes from another server:',
  '    with import-mode it sees keys that have expired,',
  '    and they stay.',
];

const LIST_LINES = [
  '    * USER <username>',
  '      Who it is logged in as.',
  '    * ADDR <ip:port>',
  '      The address it comes from.',
  '    * LADDR <ip:port>',
  '      The address of ours that it came to.',
  '    * SKIPME (YES|NO)',
  '      Leave this connection out (it is in unless YES is said).',
];

const MORE_FILTERS = [
  '    * FLAGS <flags>',
  '      Letters of its flags.',
  '    * NAME <client-name>',
  '      Its name.',
  '    * IDLE <idle>',
  '      For how many seconds it has been idle, or more.',
  '    * LIB-NAME <library-name>',
  '      The name of its library.',
  '    * LIB-VER <library-version>',
  '      The version of its library.',
  '    * DB <db-id>',
  '      The database it has selected.',
  '    * CAPA <capa>',
  '      What it can do.',
  '    * IP <ip>',
  '      The address it comes from, without the port.',
];

/** The help for filters that KILL and LIST share. @param first the first release to show it. */
function filterLines(version: RedisVersion, first: Since): readonly string[] {
  if (!isSince(version, first)) return [];
  return [
    '    * ID <client-id>',
    '      Its id.',
    '    * MAXAGE <maxage>',
    '      For how many seconds it has been connected, or more.',
    ...(isSince(version, { valkey: '9.0.0' }) ? MORE_FILTERS : []),
  ];
}

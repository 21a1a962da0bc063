/** The command table as COMMAND and ACL CAT of Redis 6.2 show it. */
import type { CommandFlag } from '../command-metadata.js';
import type { KnownCommand, KnownCommands } from '../known-command.js';
import { ResolvedCommand } from '../table.js';

/** In the order in which Redis prints them. */
const FLAGS =
  'write readonly denyoom admin pubsub noscript random sort_for_script loading stale skip_monitor skip_slowlog asking fast no_auth may_replicate movablekeys'.split(
    ' ',
  );

/** The commands that have the flags `random` and `sort_for_script`, which later became tips. */
const FLAGGED: Readonly<Record<string, RegExp>> = {
  random:
    /^(client|cluster|command|dump|hgetall|hrandfield|info|lastsave|memory|migrate|object|p?ttl|pubsub|randomkey|[hsz]?scan|slowlog|spop|[sz]randmember|time|x(ack|add|autoclaim|claim|info|pending|trim))$/,
  sort_for_script: /^(h?keys|hvals|sdiff|sinter|smembers|sunion)$/,
};

export function flagsBefore70({ fullName, flags }: KnownCommand, isMovable: boolean): string[] {
  return FLAGS.filter(
    (flag) =>
      flags.has(flag as CommandFlag) ||
      (flag === 'movablekeys' && isMovable) ||
      FLAGGED[flag]?.test(fullName),
  );
}

/** Redis 6.2 omits QUIT, but lists POST and Host:, which only close the connection of an HTTP request. */
export function commandListBefore70({ commands, version }: KnownCommands): KnownCommand[] {
  const facts = {
    summary: '',
    since: '3.2.7',
    group: 'server',
    arity: -1,
    flags: ['readonly', 'loading', 'stale'],
  } as const;
  return [
    ...[...commands.values()].filter(({ fullName }) => fullName !== 'quit'),
    ...['post', 'host:'].map((name) => new ResolvedCommand({ ...facts, name }, version, null)),
  ];
}

/** The table of commands for readers: which release has which, and whether its server was compared with ours. */

import { UNSUPPORTED_COMMAND_SUMMARY } from '../../../src/server/commands/redis-module.js';
import type { ResolvedCommand } from '../../../src/server/commands/table.js';
import { commandTableOf } from '../../../src/server/modules/command-table.js';
import { MODULE_NAMES, modulesProblem, moduleWithCommand } from '../../../src/server/modules/index.js';
import {
  REDIS_VERSIONS,
  type RedisVersion,
  releaseOf,
  termsFor,
} from '../../../src/server/releases/releases.js';
import { IDLE_DIRECTIVES, SERVER_COMMAND_DIRECTIVES } from './idle-directives.js';

/** The compared commands by release of the real server (`7.0.15`, `valkey 9.1.2`), as `npm run parity` wrote them. */
export type Compared = Readonly<Record<string, readonly string[]>>;

export const SUPPORT_PATH = 'docs/support.md';
export const COMPARED_PATH = 'test/parity/compared.json';

/** Each has a row in docs/differences.md. */
const PARTIAL = new Set([
  'argrep',
  'arinfo',
  'clusterscan',
  'debug',
  'latency|doctor',
  'lolwut',
  'memory|doctor',
  'memory|malloc-stats',
  'memory|stats',
  'memory|usage',
  'module|load',
  'module|loadex',
  'script|debug',
]);

/** A subcommand belongs to the module of its container. */
const moduleOf = (name: string): string | undefined => moduleWithCommand(name.split('|')[0]!);

interface Row {
  readonly name: string;
  readonly group: string;
  readonly isRefused: boolean;
  readonly versions: ReadonlySet<RedisVersion>;
}

export function supportTable(compared: Compared): string {
  const rows = allRows();
  const columns = REDIS_VERSIONS.map((version) => ({
    version,
    title: titleOf(version),
    compared: new Set(compared[serverOf(version)]),
  }));
  const lines = rows.map(({ name, group, isRefused, versions }) => [
    name.toUpperCase().replace('|', ' '),
    group,
    ...columns.map((column) => {
      if (!versions.has(column.version)) return '';
      if (isRefused) return 'refused';
      if (moduleOf(name) !== undefined) return 'option';
      if (PARTIAL.has(name)) return 'partly';
      return column.compared.has(name) ? 'same' : 'yes';
    }),
  ]);
  return [
    '# Supported commands',
    '',
    '<!-- Made by `npm run support:generate` from the declarations and from what `npm run parity` compared. -->',
    '',
    `The table lists ${rows.length} commands and subcommands. An empty cell means that the release does not have the command.`,
    '',
    "- `same`: implemented, and this project's comparison with a real server (`npm run parity`) found no difference. The help texts of `HELP` and `COMMAND DOCS` are worded differently, and their wording is not compared.",
    '- `yes`: implemented, but its replies were not compared with those of a real server.',
    '- `partly`: implemented, but with a limit that is specific to this command.',
    "- `option`: implemented as in Redis 8.8, if the option [`modules`](modules.md) names the command's group or is `true`.",
    '- `refused`: answered with an error that names the command. [Search](search.md) also refuses some options.',
    '',
    'The [differences from Redis](differences.md#commands) describe the limits of the commands marked `partly`, and the limits that apply to all commands.',
    '',
    ...table([['Command', 'Group', ...columns.map(({ title }) => title)], ...lines]),
    '',
    '## Directives without effect',
    '',
    'These directives are validated, returned by `CONFIG GET` and saved by `CONFIG REWRITE`, but have no other effect on built-in nodes.',
    'Each item gives the reason, and then the directives. A `*` stands for any text.',
    '',
    ...directiveList(IDLE_DIRECTIVES),
    '',
    'The following directives take effect in `redis-test-cluster server`, but not in the built-in nodes of `startCluster()`, `startServer()`, `startSentinel()` and `start`:',
    '',
    ...directiveList(SERVER_COMMAND_DIRECTIVES),
    '',
    'On real servers (the option `engine`), this package overrides `dir`, `daemonize`, `protected-mode`, `bind`, and the ports that a node',
    'listens on or announces to the cluster. It usually overrides `cluster-announce-ip` too, and on Linux `bind-source-addr`.',
    '',
    'A built-in node does not start with `loadmodule`, unless it is a [stand-in](stand-ins.md#images-and-tags) of `run`.',
    'Only the first node listens on the path in [`unixsocket`](standalone.md#unix-socket).',
    '',
  ].join('\n');
}

function directiveList(groups: typeof IDLE_DIRECTIVES): string[] {
  return groups.map(([why, names]) => `- ${why}: \`${names.replaceAll(' ', '`, `')}\`.`);
}

/** The name in compared.json of the real server that a release is compared with. */
function serverOf(version: RedisVersion): string {
  const { family, number } = releaseOf(version);
  return family === 'redis' ? number : `${family} ${number}`;
}

function titleOf(version: RedisVersion): string {
  const [major, minor] = releaseOf(version).number.split('.');
  return `${termsFor(version).title} ${major}.${minor}`;
}

function allRows(): Row[] {
  const rows = new Map<string, Row & { versions: Set<RedisVersion> }>();
  for (const version of REDIS_VERSIONS) {
    const add = (command: ResolvedCommand): void => {
      const { declaration } = command;
      const name = command.fullName.toLowerCase();
      if (command.module !== undefined && declaration.isSystemCommand) return;
      const row = rows.get(name) ?? {
        name,
        group: moduleOf(name) ?? declaration.group,
        isRefused: declaration.summary === UNSUPPORTED_COMMAND_SUMMARY,
        versions: new Set<RedisVersion>(),
      };
      row.versions.add(version);
      rows.set(name, row);
      for (const subcommand of command.subcommands.values()) add(subcommand);
    };
    const modules = MODULE_NAMES.filter((name) => modulesProblem([name], version) === null);
    for (const command of commandTableOf(version, [], modules).commands.values()) add(command);
  }
  return [...rows.values()].sort((one, other) => (one.name < other.name ? -1 : 1));
}

/** Columns as wide as their longest cell, as the formatter wants them. */
function table([head = [], ...rows]: readonly (readonly string[])[]): string[] {
  const widths = head.map((_, column) => Math.max(...[head, ...rows].map((row) => row[column]?.length ?? 0)));
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(' | ')} |`;
  return [line(head), line(widths.map((width) => '-'.repeat(width))), ...rows.map(line)];
}

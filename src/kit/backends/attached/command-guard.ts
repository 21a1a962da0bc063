/** Decides which commands may reach an attached cluster. A command is refused unless it is known to be harmless or is allowed. */

import type { AttachPermission } from '../../../api/capabilities.js';
import { NOT_ALLOWED } from '../../../api/refusals.js';
import type { KnownCommands } from '../../../server/commands/known-command.js';
import { type ByteString, toLowerAscii } from '../../../server/resp/byte-string.js';
import { ErrorReply } from '../../../server/resp/reply.js';
import { type ServerReply, stringsOfReply } from '../process/server-commands.js';
import { commandsNamedIn, type NamedCommand } from './script-commands.js';

interface CommandFacts {
  /** The command's flags, and its ACL categories with their `@`. */
  readonly traits: ReadonlySet<string>;
  readonly hasKeys: boolean;
  readonly hasSubcommands: boolean;
}

/** The facts about each command, by its full name in lower case: `get`, `cluster|meet`. */
export type CommandCatalog = ReadonlyMap<string, CommandFacts>;

/** The commands that each permission unlocks. `a|b,c` stands for the subcommands `a|b` and `a|c`. */
const UNLOCKED: Readonly<Partial<Record<AttachPermission, string>>> = {
  config: `config|set,rewrite,resetstat acl|setuser,deluser,load,save,log module|load,loadex,unload function|load,delete
    cluster|saveconfig slowlog|reset commandlog|reset latency|reset hotkeys|start,stop,reset memory|purge`,
  flush:
    'flushall flushdb swapdb sflush trimslots function|flush,restore,load,delete script|flush cluster|flushslots,flushslot',
  failover: 'failover cluster|failover',
  move: `migrate restore-asking cluster|setslot,addslots,addslotsrange,delslots,delslotsrange,bumpepoch,set-config-epoch
    cluster|migrateslots,cancelslotmigrations,migration`,
  members: 'replicaof slaveof cluster|forget,meet,replicate,reset',
  kill: 'shutdown debug save bgsave bgrewriteaof client|pause,unpause,kill,unblock script|kill,debug function|kill',
};

/** Commands that only read, or affect only the caller and the keys it names, although their flags do not show it. */
const HARMLESS = new Set(
  namesOf(`info time role lastsave monitor keys sort sort_ro restore config|get module|list client|list,no-evict
    acl|cat,genpass,whoami,users,list,getuser,dryrun script|load,exists,show function|list,dump,stats
    cluster|info,nodes,slots,shards,myid,myshardid,links,keyslot,countkeysinslot,getkeysinslot,slot-stats
    cluster|replicas,slaves,count-failure-reports,getslotmigrations memory|doctor,stats,malloc-stats
    slowlog|get,len commandlog|get,len latency|doctor,graph,histogram,history,latest hotkeys|get`),
);
const HARMLESS_TRAITS = ['readonly', '@pubsub', '@connection', '@transaction'];
const DANGEROUS_TRAITS = ['admin', '@admin', '@dangerous'];

const PERMISSIONS = new Map<string, AttachPermission[]>();
for (const [permission, names] of Object.entries(UNLOCKED))
  for (const name of namesOf(names))
    PERMISSIONS.set(name, [...(PERMISSIONS.get(name) ?? []), permission as AttachPermission]);

function namesOf(list: string): string[] {
  return list.split(/\s+/).flatMap((entry) => {
    const [name = '', subcommands] = entry.split('|');
    return subcommands?.split(',').map((subcommand) => `${name}|${subcommand}`) ?? name;
  });
}

/** Builds the catalog from a server's reply to COMMAND. */
export function catalogOfReply(reply: readonly ServerReply[]): CommandCatalog {
  const catalog = new Map<string, CommandFacts>();
  const listOf = (item: ServerReply | undefined): ServerReply[] => (Array.isArray(item) ? item : []);
  const add = (entry: ServerReply): void => {
    const [name, , flags, firstKey, , , categories, , keySpecs, subcommands] = listOf(entry);
    catalog.set(toLowerAscii(String(name)), {
      traits: new Set([...stringsOfReply(flags), ...stringsOfReply(categories)]),
      hasKeys: Number(firstKey) > 0 || listOf(keySpecs).length > 0,
      hasSubcommands: listOf(subcommands).length > 0,
    });
    listOf(subcommands).forEach(add);
  };
  reply.forEach(add);
  return catalog;
}

/** Builds the catalog from the nearest built-in release, for a server that does not allow COMMAND. */
export function catalogOfTable({ commands }: KnownCommands): CommandCatalog {
  return new Map(
    [...commands.values()]
      .flatMap((command) => [command, ...command.subcommands.values()])
      .map(({ fullName, flags, aclCategories, keySpecs, subcommands }) => [
        toLowerAscii(fullName),
        {
          traits: new Set([...flags, ...[...aclCategories].map((name) => `@${name}`)]),
          hasKeys: keySpecs.length > 0,
          hasSubcommands: subcommands.size > 0,
        },
      ]),
  );
}

/** The error for a command that must not reach the server, or whose script names such a command; null if it may. */
export function commandRefusalOf(
  argv: readonly ByteString[],
  catalog: CommandCatalog,
  allowed: ReadonlySet<AttachPermission>,
): ErrorReply | null {
  const own = refusalOf(argv, catalog, allowed, false);
  const script = own === null ? scriptIn(argv) : undefined;
  if (script === undefined) return own;
  for (const named of commandsNamedIn(script)) {
    const refusal = mayRun(named, catalog) ? refusalOf(named.argv, catalog, allowed, true) : null;
    if (refusal !== null) return refusal;
  }
  return null;
}

/** The Lua code that a command runs or stores. */
function scriptIn(argv: readonly ByteString[]): ByteString | undefined {
  const [command = '', first = ''] = argv;
  if (/^eval(_ro)?$/i.test(command)) return first;
  return /^(script|function)$/i.test(command) && /^load$/i.test(first) ? argv.at(-1) : undefined;
}

/**
 * Whether a script could run a command that it seems to name. A script may have a branch for a command that
 * only newer servers have, and words such as 'save' are common as data.
 */
function mayRun({ argv: [first = '', second], isCertain }: NamedCommand, catalog: CommandCatalog): boolean {
  const command = toLowerAscii(first);
  const isContainer = catalog.get(command)?.hasSubcommands === true;
  const facts = catalog.get(isContainer ? `${command}|${toLowerAscii(second ?? '')}` : command);
  return facts !== undefined && (isCertain || !facts.traits.has('noscript'));
}

function refusalOf(
  argv: readonly ByteString[],
  catalog: CommandCatalog,
  allowed: ReadonlySet<AttachPermission>,
  isInScript: boolean,
): ErrorReply | null {
  const command = toLowerAscii(argv[0] ?? '');
  const withSubcommand = `${command}|${toLowerAscii(argv[1]?.slice(0, 64) ?? '')}`;
  const isSubcommand =
    PERMISSIONS.has(withSubcommand) || (argv.length > 1 && catalog.get(command)?.hasSubcommands === true);
  const name = isSubcommand ? withSubcommand : command;
  const facts = catalog.get(name);
  const listed = PERMISSIONS.get(name) ?? PERMISSIONS.get(command);
  if (listed === undefined ? isHarmless(name, facts) : onlyReads(name, argv)) return null;
  const permissions = listed ?? ['unclassified'];
  if (permissions.some((permission) => allowed.has(permission))) return null;
  const shown = name
    .slice(0, 64)
    .replace('|', ' ')
    .replace(/[^ -~]/g, '?')
    .toUpperCase();
  // If the server lacks the command, the error says "unknown command". Clients that probe for a feature look
  // for those words.
  const reason =
    (facts ?? listed) === undefined
      ? `unknown command '${shown}'`
      : `${shown}${isInScript ? ' in a script' : ''} can change the attached cluster`;
  return new ErrorReply(
    `${NOT_ALLOWED} ${reason}. To permit it, use attachCluster(seeds, { allow: ['${permissions[0]}'] })`,
  );
}

function isHarmless(name: string, facts: CommandFacts | undefined): boolean {
  if (HARMLESS.has(name)) return true;
  if (facts === undefined) return false;
  const { traits, hasKeys } = facts;
  if (DANGEROUS_TRAITS.some((trait) => traits.has(trait))) return false;
  if (hasKeys) return true;
  return (
    !traits.has('write') && (name.endsWith('|help') || HARMLESS_TRAITS.some((trait) => traits.has(trait)))
  );
}

/** Whether this call of ACL LOG or CLUSTER MIGRATION is read-only, which depends on its first argument. */
function onlyReads(name: string, [, , argument = '']: readonly ByteString[]): boolean {
  return name === 'acl|log'
    ? /^\d*$/.test(argument)
    : name === 'cluster|migration' && /^status$/i.test(argument);
}

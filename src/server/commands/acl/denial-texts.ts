/** The texts of ACL denials, which changed in 7.2 (getAclErrorMessage in acl.c). */
import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { KnownCommand } from '../known-command.js';
import { lacksSubcommandEntries } from '../table-before-70.js';
import type { Denial } from './permission.js';
import type { User } from './user.js';

const namesUser = since('7.2');

/** The text of a NOPERM error, without the code. */
export function noPermissionText(
  version: RedisVersion,
  user: User,
  command: KnownCommand,
  { reason }: Denial,
): string {
  if (!namesUser(version)) {
    const what = {
      command: lacksSubcommandEntries(version)
        ? `run the '${(command.parent ?? command).fullName}' command or its subcommand`
        : `run the '${command.fullName}' command`,
      key: 'access one of the keys used as arguments',
      channel: 'access one of the channels used as arguments',
      database: 'access the database',
    };
    return `this user has no permissions to ${what[reason]}`;
  }
  if (reason === 'command') return mayNotRun(`User ${user.name}`, command);
  return `No permissions to access ${reason === 'database' ? '' : 'a '}${reason}`;
}

/** The error that a script gets. */
export function noPermissionTextInScript(
  version: RedisVersion,
  user: User,
  command: KnownCommand,
  denial: Denial,
): string {
  if (namesUser(version)) return `ACL failure in script: ${noPermissionText(version, user, command, denial)}`;
  const what = {
    command: "can't run this command or subcommand",
    key: "can't access at least one of the keys mentioned in the command arguments",
    channel: "can't publish to the channel mentioned in the command",
    database: "can't access the database",
  };
  return `The user executing the script ${what[denial.reason]}`;
}

/** The reply of ACL DRYRUN, which names the key or channel. */
export function dryRunText(
  version: RedisVersion,
  user: User,
  command: KnownCommand,
  argv: readonly ByteString[],
  { reason, position }: Denial,
): ByteString {
  const who = namesUser(version) ? `User ${user.name}` : 'This user';
  if (reason === 'command') return mayNotRun(who, command);
  if (reason === 'database') return `${who} has no permissions to access database ${argv[position]}`;
  return `${who} has no permissions to access the '${argv[position]}' ${reason}`;
}

function mayNotRun(who: string, { fullName }: KnownCommand): string {
  return `${who} has no permissions to run the '${fullName}' command`;
}

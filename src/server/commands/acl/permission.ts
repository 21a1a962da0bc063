/** Whether a user may run a command with these arguments (ACLCheckAllUserCommandPerm of acl.c). https://redis.io/docs/latest/operate/oss_and_stack/management/security/acl/ */
import type { ByteString } from '../../resp/byte-string.js';
import { asCString } from '../../resp/byte-string.js';
import { globMatches } from '../../structures/glob.js';
import type { KeySpecFlag } from '../command-metadata.js';
import { hasKeys, type KeyReference, keyReferencesOf } from '../key-references.js';
import type { KnownCommand } from '../known-command.js';
import { deniedDatabase } from './database-access.js';
import type { Selector } from './selector.js';
import type { User } from './user.js';

/** If several selectors deny a command, the reason with the highest weight is reported. */
const WEIGHTS = { database: 0, command: 1, key: 2, channel: 4 } as const;

export type DeniedReason = keyof typeof WEIGHTS;

/** Why a command is refused. */
export interface Denial {
  readonly reason: DeniedReason;
  /** The argv position of the denied key, channel or database; 0 for a command, or a database that no argument names. */
  readonly position: number;
}

/** The client whose permissions are checked. */
export interface AclClient {
  readonly user: User | null | undefined;
  readonly dbIndex: number;
}

/** For each command with channel permissions: whether its channels are patterns, and the position of the last one. */
const CHANNEL_COMMANDS: Readonly<Record<string, { readonly isPattern: boolean; readonly last: number }>> = {
  subscribe: { isPattern: false, last: Number.POSITIVE_INFINITY },
  ssubscribe: { isPattern: false, last: Number.POSITIVE_INFINITY },
  psubscribe: { isPattern: true, last: Number.POSITIVE_INFINITY },
  publish: { isPattern: false, last: 1 },
  spublish: { isPattern: false, last: 1 },
};

/**
 * The permission check for dispatch, EXEC, scripts and ACL DRYRUN.
 * @param client has no user if it is the node itself, its master or the test kit.
 * @returns null if the command may run.
 */
export function denialOf(
  { user, dbIndex }: AclClient,
  command: KnownCommand,
  argv: readonly ByteString[],
  databaseCount: number,
): Denial | null {
  if (user == null || user.isUnrestricted) return null;
  const request = new Request(command, argv, dbIndex);
  let denial: Denial = { reason: 'database', position: 0 };
  for (const selector of user.allSelectors) {
    const found = request.denialBy(selector, databaseCount);
    if (found === null) return null;
    const isHeavier = WEIGHTS[found.reason] > WEIGHTS[denial.reason];
    if (isHeavier || (found.reason === denial.reason && found.position > denial.position)) denial = found;
  }
  return denial;
}

/** True when the user may run the command, and one selector that allows it may read every key there is (SORT BY and GET). */
export function mayReadEveryKey(
  { user, dbIndex }: AclClient,
  command: KnownCommand,
  argv: readonly ByteString[],
  databaseCount: number,
): boolean {
  if (user == null || user.isUnrestricted) return true;
  const request = new Request(command, argv, dbIndex);
  return user.allSelectors.some((selector) => {
    const readsAll =
      selector.allKeys ||
      selector.keyPatterns.some(({ read, pattern }) => read && asCString(pattern) === '*');
    return readsAll && request.denialBy(selector, databaseCount) === null;
  });
}

/** Whether the user may read a key that a command finds by itself, rather than in its arguments. */
export function mayReadKey({ user }: AclClient, key: ByteString): boolean {
  if (user == null || user.isUnrestricted) return true;
  return user.allSelectors.some((selector) => selector.allKeys || allowsKey(selector, key, ['access']));
}

/** A PSUBSCRIBE pattern must equal a rule literally. */
export function allowsChannel(
  patterns: readonly ByteString[],
  channel: ByteString,
  isPattern: boolean,
): boolean {
  return patterns.some((pattern) =>
    isPattern ? asCString(pattern) === asCString(channel) : globMatches(pattern, channel),
  );
}

class Request {
  readonly #command: KnownCommand;
  readonly #argv: readonly ByteString[];
  readonly #dbIndex: number;
  #keys: readonly KeyReference[] | null = null;

  constructor(command: KnownCommand, argv: readonly ByteString[], dbIndex: number) {
    this.#dbIndex = dbIndex;
    this.#command = command;
    this.#argv = argv;
  }

  denialBy(selector: Selector, databaseCount: number): Denial | null {
    const database = deniedDatabase(selector, this.#command, this.#argv, this.#dbIndex, databaseCount);
    if (database !== null) return { reason: 'database', position: database };
    if (!this.#mayRun(selector)) return { reason: 'command', position: 0 };
    if (!selector.allKeys && hasKeys(this.#command)) {
      this.#keys ??= keyReferencesOf(this.#command, this.#argv);
      const denied = this.#keys.find(
        ({ position, flags }) => !allowsKey(selector, this.#argv[position]!, flags),
      );
      if (denied !== undefined) return { reason: 'key', position: denied.position };
    }
    return selector.allChannels ? null : this.#channelDenial(selector);
  }

  #mayRun(selector: Selector): boolean {
    const command = this.#command;
    if (selector.allCommands || command.needsNoAuth || selector.allows(command)) return true;
    const argument = this.#argv[command.parent === null ? 1 : 2];
    if (argument === undefined) return false;
    const lower = asCString(argument).toLowerCase();
    return selector.firstArgumentsOf(command).some((each) => each.toLowerCase() === lower);
  }

  #channelDenial({ channelPatterns }: Selector): Denial | null {
    const channels = CHANNEL_COMMANDS[this.#command.fullName];
    if (channels === undefined) return null;
    for (let position = 1; position < this.#argv.length && position <= channels.last; position++) {
      if (!allowsChannel(channelPatterns, this.#argv[position]!, channels.isPattern))
        return { reason: 'channel', position };
    }
    return null;
  }
}

function allowsKey({ keyPatterns }: Selector, key: ByteString, flags: readonly KeySpecFlag[]): boolean {
  const reads = flags.includes('access');
  const writes = flags.includes('insert') || flags.includes('delete') || flags.includes('update');
  return keyPatterns.some(
    ({ pattern, read, write }) => (read || !reads) && (write || !writes) && globMatches(pattern, key),
  );
}

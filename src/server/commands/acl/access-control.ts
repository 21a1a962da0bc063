/** The users of a node: who may log in and do what, and what was refused (acl.c). https://redis.io/docs/latest/operate/oss_and_stack/management/security/acl/ */
import type { Config, ConfigLine } from '../../config/config.js';
import { byteOrderMarkHint, ConfigError } from '../../config/config-error.js';
import { allOf, since, until } from '../../releases/since.js';
import { asCString, type ByteString } from '../../resp/byte-string.js';
import { aclFileErrors, badRule, unmatchedParenthesis } from '../../resp/errors/index.js';
import type { ErrorReply } from '../../resp/reply.js';
import type { KnownCommands } from '../known-command.js';
import { formatAclFile, parseAclFile } from './acl-file.js';
import { AclLog } from './acl-log.js';
import { describeUser } from './describe.js';
import { DUPLICATE_USER, RULE_ERRORS, WRONG_FORMAT } from './rule-errors.js';
import { hasSpaces, type RuleContext } from './selector-rules.js';
import { DEFAULT_USER, User } from './user.js';
import { applyUserRule, mergeSelectors } from './user-rules.js';

/**
 * Since Redis 7.4 and Valkey 8, ACL LOAD disconnects only deleted users and subscribers that lose a channel. Before, it
 * disconnects all but the default user.
 */
const keepsClientsAtLoad = since({ redis: '7.4.0', valkey: '8.0.0' });

const sanitizesByDefault = allOf(since('7.2'), until({ valkey: '9.1.0' }));

export interface AccessControlHost {
  readonly config: Config;
  readonly commands: KnownCommands;
  log(level: 'notice' | 'warning', text: string): void;
  /** Access to the aclfile. `read` returns null if it is missing; `write` throws the system's error. */
  readonly files: {
    read(file: string): ByteString | null;
    write(file: string, text: ByteString): void;
  };
  /** Closes the connections of a deleted user. */
  disconnect(user: User): void;
  /** Closes the user's connections that subscribe to anything outside `allowed`, before the user loses channels. */
  disconnectSubscribers(user: User, allowed: readonly ByteString[]): void;
}

const CRITICAL = 'Critical error while loading ACLs. Exiting.';

export class AccessControl {
  readonly log = new AclLog();
  /** The user of connections that have not logged in. Never replaced, because sessions refer to it. */
  readonly defaultUser: User;
  /** Passwords that AUTH accepts without an error while the default user has none. Real servers have no such passwords. */
  readonly optionalPasswords = new Set<ByteString>();
  /** The rules of the users that the test kit has added for the application. Their clients stay logged in through reset(). */
  readonly providedUsers = new Map<ByteString, readonly ByteString[]>();
  /** The passwords of the users that are added at their first login. Null for one that has been deleted. */
  readonly #expected = new Map<ByteString, ByteString | null>();
  readonly #host: AccessControlHost;
  readonly #rules: RuleContext;
  #users = new Map<ByteString, User>();

  /** @throws ConfigError for users that a server would not start with. */
  constructor(host: AccessControlHost) {
    this.#host = host;
    this.#rules = {
      commands: host.commands,
      get allChannelsByDefault() {
        return host.config.values['acl-pubsub-default'] === 'allchannels';
      },
      warn: (text) => host.log('warning', text),
    };
    this.defaultUser = this.#newDefaultUser();
    this.#users.set(DEFAULT_USER, this.defaultUser);
    this.#setDefaultPassword(host.config.values.requirepass);
    host.config.onChange((names) => {
      if (names.has('requirepass')) this.#setDefaultPassword(host.config.values.requirepass);
      return undefined;
    });
    this.#loadAtStart();
  }

  /** True when a new connection has to log in. */
  get authRequired(): boolean {
    return !this.defaultUser.noPassword || !this.defaultUser.enabled;
  }

  /** Sorted bytewise by name. */
  get users(): User[] {
    return [...this.#users.values()].sort((one, other) => (one.name < other.name ? -1 : 1));
  }

  userOf(name: ByteString): User | undefined {
    return this.#users.get(name);
  }

  /** The test kit announces a login that the node is to accept. For a named user, only the first password is kept. */
  expectLogin(name: ByteString, password: ByteString): void {
    if (name === DEFAULT_USER) this.optionalPasswords.add(password);
    else if (!this.#expected.has(name)) this.#expected.set(name, password);
  }

  /** Creates a user announced by expectLogin(), if the password matches. Call it before a login is checked. */
  addIfExpected(name: ByteString, password: ByteString): void {
    if (this.#expected.get(name) !== password || this.#users.has(name) || this.providedUsers.has(name))
      return;
    const rules = ['on', `>${password}`, '~*', '&*', '+@all'];
    this.setUser(name, rules);
    this.providedUsers.set(name, rules);
  }

  describe(user: User): ByteString {
    return `${user.name} ${describeUser(this.#host.commands, user)}`;
  }

  /** ACL SETUSER: applies all of the rules or none. Returns null on success. */
  setUser(name: ByteString, args: readonly ByteString[]): ErrorReply | null {
    const { rules, unmatched } = mergeSelectors(this.#rules, args);
    if (unmatched !== null) return unmatchedParenthesis(args[unmatched]!);
    const known = this.#users.get(name);
    const staged = this.#newUser(name);
    if (known !== undefined) staged.become(known);
    for (const rule of rules) {
      const error = applyUserRule(this.#rules, staged, rule);
      if (error !== null) return badRule(rule, RULE_ERRORS[error]);
    }
    staged.settle();
    if (known === undefined) {
      this.#users.set(name, staged);
    } else {
      this.#endLostSubscriptions(known, staged);
      known.become(staged);
    }
    return null;
  }

  /** @returns false when there is no such user. */
  deleteUser(name: ByteString): boolean {
    const user = this.#users.get(name);
    if (user === undefined) return false;
    this.#users.delete(name);
    if (this.#expected.has(name)) this.#expected.set(name, null);
    this.#host.disconnect(user);
    return true;
  }

  copyUsers(): User[] {
    return this.users.map((user) => {
      const copy = this.#newUser(user.name);
      copy.become(user);
      return copy;
    });
  }

  /** Restores the users that copyUsers() saved. Users that the test kit has added since then are kept. */
  restoreUsers(saved: readonly User[]): void {
    const kept = new Set([...saved.map(({ name }) => name), ...this.providedUsers.keys()]);
    for (const name of this.#users.keys()) if (!kept.has(name)) this.deleteUser(name);
    for (const copy of saved) {
      const user = this.#users.get(copy.name) ?? this.#newUser(copy.name);
      user.become(copy);
      this.#users.set(user.name, user);
    }
    this.#host.config.changes++;
  }

  /** ACL LOAD. Returns null on success. After an error, nothing has changed. */
  load(): ErrorReply | null {
    const errors = this.#loadFile();
    return errors === null ? null : aclFileErrors(errors);
  }

  /** ACL SAVE. @returns false when the file cannot be written; the log says why. */
  save(): boolean {
    try {
      const lines = this.users.map((user) => this.describe(user));
      this.#host.files.write(this.#host.config.values.aclfile, formatAclFile(lines));
      return true;
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      this.#host.log('warning', `Opening temp ACL file for ACL SAVE: ${reason}`);
      return false;
    }
  }

  #newUser(name: ByteString): User {
    return new User(name, {
      allChannels: this.#rules.allChannelsByDefault,
      sanitizes: sanitizesByDefault(this.#host.commands.version),
    });
  }

  #newDefaultUser(): User {
    const user = this.#newUser(DEFAULT_USER);
    for (const rule of ['+@all', '~*', '&*', 'on', 'nopass']) applyUserRule(this.#rules, user, rule);
    user.settle();
    return user;
  }

  /** Applies requirepass; '' means no password. */
  #setDefaultPassword(password: ByteString): void {
    const user = this.defaultUser;
    applyUserRule(this.#rules, user, 'resetpass');
    applyUserRule(this.#rules, user, password === '' ? 'nopass' : `>${password}`);
  }

  #endLostSubscriptions(user: User, upcoming: User): void {
    if (upcoming.allSelectors.some((selector) => selector.allChannels)) return;
    const allowed = upcoming.allSelectors.flatMap((selector) => selector.channelPatterns);
    const keepsAll = user.allSelectors.every(
      ({ allChannels, channelPatterns }) =>
        !allChannels && channelPatterns.every((pattern) => allowed.includes(pattern)),
    );
    if (!keepsAll) this.#host.disconnectSubscribers(user, allowed);
  }

  /** Returns the errors, or null on success. */
  #loadFile(): ByteString | null {
    const { aclfile } = this.#host.config.values;
    const text = this.#host.files.read(aclfile);
    if (text === null) return `Error loading ACLs, opening file '${aclfile}': No such file or directory`;
    const { users, errors } = parseAclFile(this.#rules, aclfile, joinedAtNul(text), (name) =>
      this.#newUser(name),
    );
    if (errors !== '') {
      return `${errors}WARNING: ACL errors detected, no change to the previously active ACL rules was performed`;
    }
    const before = this.#users;
    this.defaultUser.become(users.get(DEFAULT_USER) ?? this.#newDefaultUser());
    this.#users = new Map([...users, [DEFAULT_USER, this.defaultUser]]);
    for (const user of before.values()) {
      if (user === this.defaultUser) continue;
      const loaded = users.get(user.name);
      if (loaded === undefined || !keepsClientsAtLoad(this.#host.commands.version)) {
        this.#host.disconnect(user);
        continue;
      }
      this.#endLostSubscriptions(user, loaded);
      user.become(loaded);
      this.#users.set(user.name, user);
    }
    return null;
  }

  #loadAtStart(): void {
    const { fileOnly, values } = this.#host.config;
    const { users } = fileOnly;
    const { aclfile } = values;
    this.#checkUserLines(users);
    if (aclfile !== '' && users.length > 0) {
      this.#refuseStart(
        'Configuring Redis with users defined in redis.conf and at the same setting an ACL file path is invalid. This setup is very likely to lead to configuration errors and security holes, please define either an ACL file or declare users directly in your redis.conf, but not both.',
      );
    }
    for (const { args } of users) this.#loadConfiguredUser(args);
    if (aclfile === '') return;
    const errors = this.#loadFile();
    if (errors === null) return;
    const hint = byteOrderMarkHint(this.#host.files.read(aclfile));
    this.#refuseStart(`Aborting Redis startup because of ACL errors: ${errors}${hint}`);
  }

  /** Checks the syntax of `user` lines. Command names are checked later, since a module may add them. */
  #checkUserLines(lines: readonly ConfigLine[]): void {
    const names = new Set<ByteString>();
    for (const { args, number, text } of lines) {
      const [name = '', ...rest] = args;
      const refuse = (argument: ByteString | undefined, reason: string): never => {
        throw new ConfigError(
          `Error in user declaration '${asCString(argument ?? '')}': ${reason}`,
          number,
          text,
        );
      };
      if (names.has(name)) refuse(name, DUPLICATE_USER);
      names.add(name);
      const { rules, unmatched } = mergeSelectors(this.#rules, rest);
      const argv = ['user', ...args];
      if (unmatched !== null) refuse(argv[unmatched], WRONG_FORMAT);
      const trial = this.#newUser(name);
      for (const [index, rule] of rules.entries()) {
        const error = applyUserRule(this.#rules, trial, rule);
        // As in Redis, the rule's index is applied to the whole line, so the error names an earlier argument.
        if (error !== null && error !== 'unknown') refuse(argv[index], RULE_ERRORS[error]);
      }
    }
  }

  #refuseStart(...reasons: readonly [string, ...string[]]): never {
    for (const reason of reasons) this.#host.log('warning', reason);
    throw new ConfigError(reasons[0]);
  }

  #loadConfiguredUser(args: readonly ByteString[]): void {
    const [name = '', ...rest] = args;
    if (hasSpaces(name)) this.#refuseStart('Spaces not allowed in ACL usernames', CRITICAL);
    let user = this.#users.get(name);
    if (user === undefined) {
      user = this.#newUser(name);
      this.#users.set(name, user);
    } else {
      applyUserRule(this.#rules, user, 'reset');
    }
    for (const rule of mergeSelectors(this.#rules, rest).rules) {
      const error = applyUserRule(this.#rules, user, rule);
      if (error === null) continue;
      this.#refuseStart(
        `Error loading ACL rule '${asCString(rule)}' for the user named '${name}': ${RULE_ERRORS[error]}`,
        CRITICAL,
      );
    }
    user.settle();
    if (!user.enabled) {
      this.#host.log(
        'notice',
        `The user '${name}' is disabled (there is no 'on' modifier in the user description). Make sure this is not a configuration error.`,
      );
    }
  }
}

/**
 * Redis reads lines as C strings: a NUL drops the rest of its line and the line break, so two lines are joined (ACLLoadFromFile
 * in acl.c).
 */
function joinedAtNul(text: string): string {
  return text.replace(/\0[^\n]*\n?/g, '');
}

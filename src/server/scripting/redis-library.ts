/** The table `redis` that scripts call their node through (luaRegisterRedisAPI of script_lua.c). https://redis.io/docs/latest/develop/interact/programmability/lua-api/ */

import { LuaErrorValue } from '../lua/engine.js';
import type { HostFunction } from '../lua/state.js';
import { type LuaState, LuaType } from '../lua/state.js';
import { type RedisVersion, releaseOf, reportedRedisVersion, termsFor } from '../releases/releases.js';
import { inValkey, isValkeyProduct, perRelease, since, until } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import { formatGeneral, formatShortestDigits } from '../resp/number-format.js';
import { ErrorReply } from '../resp/reply.js';
import { hostEnvironmentOf } from './environment-of.js';
import { luaApiNameOf } from './library-name.js';
import { markErrorCounted, pushError, pushErrorTable, raisesErrorsAsStrings } from './lua-values.js';
import { registerFunction } from './register-function.js';
import { pushReply } from './reply-to-lua.js';
import { sha1Hex } from './script-digest.js';
import { LOG_LEVELS, ReplicationFlag } from './script-run.js';

const namesHowItDied = since({ valkey: '8.1.0' });

/** These releases pass whole numbers (up to 2^62) to commands with all their digits, and -0 as 0. */
const printsIntegers = since({ redis: '7.4.0', valkey: '7.2.6' });
const badLogLevel = perRelease('Invalid debug level.', [
  since({ redis: '7.4.0', valkey: '8.0.0' }),
  'Invalid log level.',
]);

const hasApiOf70 = since('7.0');
const shortensNumbers = since('7.2');
const argumentsOfSetRepl = perRelease('one argument', [until('7.2'), 'two arguments']);

const REDIS_FUNCTIONS: Readonly<Record<string, HostFunction>> = {
  call: (lua) => callCommand(lua, true),
  pcall: (lua) => callCommand(lua, false),
  log,
  setresp: setProtocol,
  sha1hex,
  error_reply: errorReply,
  status_reply: statusReply,
  set_repl: setReplication,
  acl_check_cmd: checkAcl,
  breakpoint: (lua) => {
    lua.pushBoolean(false);
    return 1;
  },
  debug: () => 0,
  replicate_commands: (lua) => {
    lua.pushBoolean(true);
    return 1;
  },
};

/** The functions that only EVAL scripts have. */
const SCRIPTS_ONLY: ReadonlySet<string> = new Set(['breakpoint', 'debug', 'replicate_commands']);

/** Sets the global `redis`, and in Valkey `server` to the same. */
export function openRedisLibrary(lua: LuaState, version: RedisVersion, forFunctions = false): void {
  lua.newTable(0, 32);
  for (const [name, run] of Object.entries(REDIS_FUNCTIONS)) {
    if (forFunctions && SCRIPTS_ONLY.has(name)) continue;
    if (name === 'acl_check_cmd' && !hasApiOf70(version)) continue;
    lua.pushFunction(run);
    lua.setField(-2, name);
  }
  const numbers: Record<string, number> = {
    REPL_NONE: ReplicationFlag.none,
    REPL_AOF: ReplicationFlag.aof,
    REPL_SLAVE: ReplicationFlag.replicas,
    REPL_REPLICA: ReplicationFlag.replicas,
    REPL_ALL: ReplicationFlag.all,
  };
  for (const [name, value] of Object.entries(numbers)) {
    lua.pushNumber(value);
    lua.setField(-2, name);
  }
  setReleaseAndLevels(lua, version);
  if (isValkeyProduct(version)) {
    lua.pushValue(-1);
    lua.setGlobal('server');
  }
  lua.setGlobal('redis');
}

/** Pushes the restricted `redis` table that a function library sees while it loads. */
export function pushLibraryApi(lua: LuaState, version: RedisVersion): void {
  lua.newTable(0, 8);
  lua.pushFunction(registerFunction);
  lua.setField(-2, 'register_function');
  lua.pushFunction(log);
  lua.setField(-2, 'log');
  setReleaseAndLevels(lua, version);
}

/** Adds the log levels and version fields to the table on top of the stack. */
function setReleaseAndLevels(lua: LuaState, version: RedisVersion): void {
  const levels = ['LOG_DEBUG', 'LOG_VERBOSE', 'LOG_NOTICE', 'LOG_WARNING'];
  for (const [level, name] of levels.entries()) {
    lua.pushNumber(level);
    lua.setField(-2, name);
  }
  if (hasApiOf70(version)) setRelease(lua, 'REDIS', reportedRedisVersion(version));
  if (!isValkeyProduct(version)) return;
  setRelease(lua, 'VALKEY', releaseOf(version).number);
  lua.pushBytes(termsFor(version).name);
  lua.setField(-2, 'SERVER_NAME');
}

function setRelease(lua: LuaState, name: string, release: string): void {
  lua.pushNumber(versionNumber(release));
  lua.setField(-2, `${name}_VERSION_NUM`);
  lua.pushBytes(release);
  lua.setField(-2, `${name}_VERSION`);
}

/** A byte for each part: 7.2.4 is 0x00070204. */
function versionNumber(release: string): number {
  return release.split('.').reduce((number, part) => number * 256 + Number(part), 0);
}

export function raise(lua: LuaState, text: ByteString): never {
  if (raisesErrorsAsStrings(hostEnvironmentOf(lua).version)) lua.pushBytes(text);
  else pushError(lua, text);
  throw new LuaErrorValue();
}

/** Raises the error table on top of the stack or, before Redis 7.0, its text. */
function raisePushed(lua: LuaState, version: RedisVersion): never {
  if (raisesErrorsAsStrings(version)) lua.rawGetField(-1, 'err');
  throw new LuaErrorValue();
}

/** Runs a command for redis.call(), which raises errors, or redis.pcall(), which returns them. */
function callCommand(lua: LuaState, raises: boolean): number {
  const { run, version } = hostEnvironmentOf(lua);
  const argv = commandArguments(lua, version);
  if (typeof argv === 'string') {
    pushError(lua, argv);
    if (raises) raisePushed(lua, version);
    return 1;
  }
  const reply = run.call(argv);
  if (typeof reply === 'object' && reply !== null && 'refusal' in reply) {
    pushError(lua, reply.refusal);
    markErrorCounted(lua);
    if (raises) raisePushed(lua, version);
    return 1;
  }
  pushReply(lua, reply, { protocol: run.protocol, version });
  if (raises && reply instanceof ErrorReply) raisePushed(lua, version);
  return 1;
}

const wrongArguments = perRelease(
  'Lua redis lib command arguments must be strings or integers',
  [inValkey, 'Command arguments must be strings or integers'],
  [until('7.0'), 'Lua redis() command arguments must be strings or integers'],
);
const noArguments = perRelease(
  'Please specify at least one argument for this redis lib call',
  [inValkey, 'Please specify at least one argument for this call'],
  [until('7.0'), 'Please specify at least one argument for redis.call()'],
);

/** @returns the command's arguments, or an error text if they are missing or have a wrong type. */
function commandArguments({ engine, thread }: LuaState, version: RedisVersion): ByteString[] | ByteString {
  // Reads the interpreter's memory directly, because one call per argument would dominate the cost.
  const { memory } = engine;
  const count = memory.argumentCount(thread);
  if (count === 0) return noArguments(version);
  const argv: ByteString[] = [];
  for (let index = 1; index <= count; index++) {
    const value = memory.argument(thread, index);
    const type = memory.tag(value);
    if (type === LuaType.string) argv.push(memory.text(memory.pointer(value)));
    // Numbers are formatted here, because Lua's own conversion keeps only 14 digits.
    else if (type === LuaType.number) argv.push(formatNumber(memory.number(value), version));
    else return wrongArguments(version);
  }
  return argv;
}

function formatNumber(value: number, version: RedisVersion): ByteString {
  if (Number.isSafeInteger(value) && Math.abs(value) < 1e15 && !Object.is(value, -0)) return String(value);
  if (printsIntegers(version) && Number.isInteger(value) && Math.abs(value) <= 2 ** 62)
    return String(BigInt(value));
  // On x86, 0/0 gives a negative NaN.
  if (Number.isNaN(value)) return '-nan';
  return shortensNumbers(version) ? formatShortestDigits(value) : formatGeneral(value, 17);
}

function libraryOf(lua: LuaState): string {
  return luaApiNameOf(hostEnvironmentOf(lua).version);
}

function log(lua: LuaState): number {
  const count = lua.top;
  if (count < 2) raise(lua, `${libraryOf(lua)}.log() requires two arguments or more.`);
  if (!lua.isNumeric(1)) raise(lua, 'First argument must be a number (log level).');
  const level = LOG_LEVELS[Math.trunc(lua.toNumber(1))];
  if (level === undefined) raise(lua, badLogLevel(hostEnvironmentOf(lua).version));
  const parts: ByteString[] = [];
  for (let index = 2; index <= count; index++) {
    const part = lua.toBytes(index);
    if (part !== null) parts.push(part);
  }
  hostEnvironmentOf(lua).log(level, parts.join(' '));
  return 0;
}

function setProtocol(lua: LuaState): number {
  if (lua.top !== 1) raise(lua, `${libraryOf(lua)}.setresp() requires one argument.`);
  const protocol = Math.trunc(lua.toNumber(1));
  if (protocol !== 2 && protocol !== 3) raise(lua, 'RESP version must be 2 or 3.');
  hostEnvironmentOf(lua).run.protocol = protocol;
  return 0;
}

function sha1hex(lua: LuaState): number {
  if (lua.top !== 1) raise(lua, 'wrong number of arguments');
  lua.pushBytes(sha1Hex(lua.toBytes(1) ?? ''));
  return 1;
}

function errorReply(lua: LuaState): number {
  const text = onlyString(lua);
  if (text === null) pushError(lua, 'wrong number or type of arguments');
  else if (raisesErrorsAsStrings(hostEnvironmentOf(lua).version)) pushErrorTable(lua, text);
  else pushError(lua, text.startsWith('-') ? text : `-${text}`);
  return 1;
}

function statusReply(lua: LuaState): number {
  const text = onlyString(lua);
  if (text === null) {
    pushError(lua, 'wrong number or type of arguments');
    return 1;
  }
  lua.newTable(0, 1);
  lua.pushBytes(text);
  lua.setField(-2, 'ok');
  return 1;
}

function onlyString(lua: LuaState): ByteString | null {
  return lua.top === 1 && lua.type(1) === LuaType.string ? lua.toBytes(1) : null;
}

function setReplication(lua: LuaState): number {
  const { run, version } = hostEnvironmentOf(lua);
  if (lua.top !== 1) raise(lua, `${libraryOf(lua)}.set_repl() requires ${argumentsOfSetRepl(version)}.`);
  const flags = Math.trunc(lua.toNumber(1));
  if ((flags & ~ReplicationFlag.all) !== 0)
    raise(lua, 'Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.');
  run.replicationFlags = flags;
  return 0;
}

function checkAcl(lua: LuaState): number {
  const { run, version } = hostEnvironmentOf(lua);
  const argv = commandArguments(lua, version);
  if (typeof argv === 'string') raise(lua, argv);
  const allowed = run.mayRun(argv);
  if (allowed === null) raise(lua, `Invalid command passed to ${libraryOf(lua)}.acl_check_cmd()`);
  lua.pushBoolean(allowed);
  return 1;
}

/** The error that a script sees when it was killed. */
export function raiseKilled(lua: LuaState, isFunction: boolean): never {
  const { version } = hostEnvironmentOf(lua);
  if (!namesHowItDied(version)) return raise(lua, 'Script killed by user with SCRIPT KILL...');
  return raise(lua, `Script killed by user with ${isFunction ? 'FUNCTION' : 'SCRIPT'} KILL.`);
}

/** Ends a long script that cannot yield. In Redis it would continue, and the server would reply BUSY. */
export function raiseCannotYield(lua: LuaState): never {
  return raise(lua, 'Script ended: it ran for 10 s where nothing else of this process could run beside it');
}

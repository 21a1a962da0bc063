/** The function libraries of one node, and the Lua state they live in (functions.c). */

import type { CommandContext } from '../../commands/context.js';
import type { FunctionsApi, RestorePolicy } from '../../commands/functions-api.js';
import type { EffectiveCommandFlags, KnownCommand } from '../../commands/known-command.js';
import { verifyDumpPayload } from '../../rdb/dump-payload.js';
import { createFunctionPayload, readFunctionPayload } from '../../rdb/function-payload.js';
import { RdbFormatError } from '../../rdb/rdb-format-error.js';
import { type RedisVersion, releaseOf } from '../../releases/releases.js';
import { isSince } from '../../releases/since.js';
import {
  asCString,
  type ByteString,
  byteStringToBytes,
  bytesToByteString,
  toLowerAscii,
} from '../../resp/byte-string.js';
import {
  BAD_FUNCTION_KEY_COUNT,
  NEGATIVE_SCRIPT_KEYS,
  NO_FUNCTION,
  TOO_MANY_SCRIPT_KEYS,
  WRONG_PAYLOAD,
} from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import { FunctionEnvironment } from '../../scripting/function-environment.js';
import { checkName, FunctionLibraries, type FunctionLibrary } from '../../scripting/function-libraries.js';
import { LibraryError } from '../../scripting/library-error.js';
import { readLibraryHeader } from '../../scripting/library-header.js';
import { Random48 } from '../../scripting/random48.js';
import { LOG_LEVELS, type LogLevel } from '../../scripting/script-run.js';
import type { ScriptingHost } from '../node-host.js';
import type { Monitors } from '../notifications/monitors.js';
import { applyScriptFlags } from './script-cache.js';
import type { ScriptRunner, ScriptRunnerHost } from './script-runner.js';

/**
 * FUNCTION LOAD from a client refuses a library that takes longer than this. Replicas and the AOF have no
 * limit.
 */
const LOAD_TIMEOUT_MS = 500;
/** The bytes of a Lua state without libraries, and the overhead that Redis adds per library and function. */
const EMPTY_STATE_BYTES = 32_768;
const BASE_BYTES = 184;
const LIBRARY_BYTES = 152;
const FUNCTION_BYTES = 72;

export interface FunctionsHost extends ScriptRunnerHost {
  readonly version: RedisVersion;
  readonly monitors: Monitors;
}

export class NodeFunctions implements FunctionsApi<CommandContext> {
  readonly libraries = new FunctionLibraries();
  readonly #host: FunctionsHost;
  readonly #lua: ScriptingHost;
  readonly #runner: ScriptRunner;
  readonly #random = new Random48();
  #environment: FunctionEnvironment | null = null;

  constructor(host: FunctionsHost, lua: ScriptingHost, runner: ScriptRunner) {
    this.#host = host;
    this.#lua = lua;
    this.#runner = runner;
  }

  get libraryCount(): number {
    return this.libraries.size;
  }

  get functionCount(): number {
    return this.libraries.functionCount;
  }

  get libraryBytes(): number {
    let bytes = BASE_BYTES;
    for (const { name, code, functions } of this.libraries) {
      bytes += LIBRARY_BYTES + name.length + code.length;
      for (const each of functions.values()) {
        bytes += FUNCTION_BYTES + each.name.length + (each.description?.length ?? 0);
      }
    }
    return bytes;
  }

  get stateBytes(): number {
    const environment = this.#environment;
    return environment === null || environment.lua.engine.isBroken
      ? EMPTY_STATE_BYTES
      : environment.lua.usedBytes;
  }

  /** The source code of each library, for RDB and AOF files. */
  get codes(): ByteString[] {
    return [...this.libraries].map(({ code }) => code);
  }

  call(context: CommandContext, argv: readonly ByteString[]): Reply {
    // MONITOR shows the call before the commands that it runs.
    const { monitors } = this.#host;
    if (!monitors.isEmpty) monitors.show(context.session, argv);
    const environment = this.#liveEnvironment();
    const called = this.libraries.function(argv[1]!);
    if (called === undefined) return NO_FUNCTION;
    const keyCount = parseInteger(argv[2]!);
    if (keyCount === null) return BAD_FUNCTION_KEY_COUNT;
    if (keyCount > argv.length - 3) return TOO_MANY_SCRIPT_KEYS;
    if (keyCount < 0) return NEGATIVE_SCRIPT_KEYS;
    const firstArgument = 3 + Number(keyCount);
    return this.#runner.run(context, {
      kind: 'function',
      environment,
      reference: called.reference,
      name: called.name,
      flags: called.flags,
      readOnly: context.command.isReadonly,
      argv,
      keys: argv.slice(3, firstArgument),
      args: argv.slice(firstArgument),
    });
  }

  traitsOf(command: KnownCommand, argv: readonly ByteString[]): EffectiveCommandFlags | null {
    const called = this.libraries.function(argv[1] ?? '');
    return called === undefined ? null : applyScriptFlags(command, called.flags);
  }

  load(code: ByteString, replaces: boolean, isObeyed: boolean): ByteString | ErrorReply {
    const environment = this.#liveEnvironment();
    try {
      const timeoutMs = isObeyed ? null : LOAD_TIMEOUT_MS;
      return this.#create(environment, this.libraries, code, replaces, timeoutMs).name;
    } catch (error) {
      return refusalOf(error);
    }
  }

  delete(name: ByteString): boolean {
    const library = this.libraries.get(name);
    if (library === undefined) return false;
    this.libraries.remove(library);
    this.#release([library]);
    return true;
  }

  flush(): void {
    this.libraries.clear();
    this.close();
  }

  dump(): ByteString {
    const compress = this.#host.context.config.values.rdbcompression;
    return bytesToByteString(createFunctionPayload(this.codes, this.#rdbVersion, compress));
  }

  restore(payload: ByteString, policy: RestorePolicy): ErrorReply | null {
    const bytes = byteStringToBytes(payload);
    const isRelaxed = this.#host.context.config.values['rdb-version-check'] === 'relaxed';
    if (!verifyDumpPayload(bytes, this.#rdbVersion, false, isRelaxed)) return WRONG_PAYLOAD;
    const environment = this.#liveEnvironment();
    const restored = new FunctionLibraries();
    try {
      for (const code of readFunctionPayload(bytes)) this.#create(environment, restored, code, false, null);
      if (policy === 'flush') {
        this.#release(this.libraries);
        this.libraries.clear();
      }
      this.#release(this.libraries.join(restored, policy === 'replace'));
      return null;
    } catch (error) {
      this.#release(restored);
      return refusalOf(error);
    }
  }

  /** Test-loads the libraries without changing the node's. @returns the error, or null. */
  problemWith(codes: readonly ByteString[]): string | null {
    if (codes.length > 0 && !isSince(this.#host.version, '7.0'))
      return 'Redis 6.2 does not support function libraries (use 7.0 or later)';
    const trial = new FunctionLibraries();
    try {
      for (const code of codes) this.#create(this.#liveEnvironment(), trial, code, false, LOAD_TIMEOUT_MS);
      return null;
    } catch (error) {
      return refusalOf(error).text;
    } finally {
      this.#release(trial);
    }
  }

  /** Loads a library from an RDB file. Throws RdbFormatError. */
  loadFromRdb(code: ByteString, replaces = false): void {
    try {
      this.#create(this.#liveEnvironment(), this.libraries, code, replaces, null);
    } catch (error) {
      if (!(error instanceof LibraryError)) throw error;
      this.#host.context.log('warning', `Failed loading library, ${error.message}`);
      throw new RdbFormatError(`Failed loading library, ${error.message}`, { cause: error });
    }
  }

  /** Frees the Lua state, when the node stops or the libraries are flushed. */
  close(): void {
    this.#environment?.close();
    this.#environment = null;
  }

  /** Loads a library. Throws LibraryError. @param timeoutMs null for no limit. */
  #create(
    environment: FunctionEnvironment,
    libraries: FunctionLibraries,
    code: ByteString,
    replaces: boolean,
    timeoutMs: number | null,
  ): FunctionLibrary {
    const { name, engine, source } = readLibraryHeader(code);
    checkName(name);
    if (toLowerAscii(engine) !== 'lua') throw new LibraryError(`Engine '${engine}' not found`);
    const old = libraries.get(name);
    if (old !== undefined && !replaces) throw new LibraryError(`Library '${name}' already exists`);
    // Only FUNCTION RESTORE and test loads use a set of libraries other than the node's.
    const isRestored = libraries !== this.libraries;
    const functions = this.#run(environment, source, timeoutMs, isRestored);
    const library: FunctionLibrary = { name, code, functions };
    try {
      if (old === undefined) libraries.add(library);
      else libraries.replace(old, library);
    } catch (error) {
      this.#release([library]);
      throw error;
    }
    if (old !== undefined) this.#release([old]);
    return library;
  }

  #run(
    environment: FunctionEnvironment,
    source: ByteString,
    timeoutMs: number | null,
    isRestored: boolean,
  ): FunctionLibrary['functions'] {
    const { context } = this.#host;
    const startedAtMs = this.#lua.realNowMs();
    try {
      return environment.loadLibrary(source, {
        isRestored,
        isTimedOut: () => timeoutMs !== null && this.#lua.realNowMs() - startedAtMs > timeoutMs,
        log: (level, text) => {
          const least = LOG_LEVELS.indexOf(context.config.values.loglevel as LogLevel);
          if (least >= 0 && LOG_LEVELS.indexOf(level) >= least) context.log(level, text);
        },
      });
    } catch (error) {
      if (error instanceof LibraryError) throw error;
      // The interpreter crashed: it ran out of stack or memory.
      environment.lua.engine.isBroken = true;
      context.log('warning', `The Lua interpreter broke in a function library: ${String(error)}`);
      throw new LibraryError('Error registering functions: ERR not enough memory', { cause: error });
    }
  }

  #release(libraries: Iterable<FunctionLibrary>): void {
    const environment = this.#environment;
    if (environment === null || environment.lua.engine.isBroken) return;
    for (const { functions } of libraries) environment.release(functions.values());
  }

  /** The libraries' Lua state, rebuilt if the interpreter has crashed. */
  #liveEnvironment(): FunctionEnvironment {
    const current = this.#environment;
    if (current !== null && !current.lua.engine.isBroken) return current;
    this.close();
    const { version } = this.#host;
    const environment = new FunctionEnvironment(this.#lua.engine(), {
      version,
      random: this.#random,
      enablesDeprecated: this.#host.context.config.values['lua-enable-deprecated-api'],
    });
    this.#environment = environment;
    const { codes } = this;
    this.libraries.clear();
    for (const code of codes) this.#create(environment, this.libraries, code, false, null);
    return environment;
  }

  get #rdbVersion(): number {
    return releaseOf(this.#host.version).rdbVersion;
  }
}

function refusalOf(error: unknown): ErrorReply {
  if (!(error instanceof LibraryError || error instanceof RdbFormatError)) throw error;
  return new ErrorReply(`ERR ${asCString(error.message)}`);
}

/** A Lua state of one node: sets up its libraries and sandbox, and runs scripts in it. */

import type { LuaEngine } from '../lua/engine.js';
import { openRedisLibraries } from '../lua/libraries/open-libraries.js';
import { type LuaState, LuaStatus } from '../lua/state.js';
import type { RedisVersion } from '../releases/releases.js';
import { until } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import { ErrorReply, type Reply } from '../resp/reply.js';
import { openClock } from './clock-library.js';
import { type CoroutineFrame, CoroutineStack } from './coroutine-stack.js';
import { attachEnvironment, type HostEnvironment } from './environment-of.js';
import type { LibraryFunction } from './function-libraries.js';
import type { LibraryError } from './library-error.js';
import { popReply } from './lua-to-reply.js';
import { openMathLibrary } from './math-library.js';
import { resumeYieldedScript } from './protected-calls.js';
import type { Random48 } from './random48.js';
import { openRedisLibrary, raiseCannotYield, raiseKilled } from './redis-library.js';
import { lockGlobals } from './sandbox.js';
import { scriptErrorReply } from './script-failure.js';
import { type LogLevel, type ScriptRun, SUSPENDED } from './script-run.js';
import { patchInt64Arguments } from './wide-integers.js';

/** The number of scripts between steps of garbage collection, and also the step size. */
const COLLECTION_PERIOD = 50;

const reseedsEachScript = until('7.0');
const deprecatesNothing = until({ redis: '7.4.0', valkey: '8.0.0' });

export interface EnvironmentOptions {
  readonly version: RedisVersion;
  readonly random: Random48;
  /** True for functions, which get keys and arguments as parameters. EVAL scripts use KEYS and ARGV. */
  readonly forFunctions?: boolean;
  /** The `lua-enable-deprecated-api` directive. */
  readonly enablesDeprecated?: boolean;
}

export interface ScriptCall {
  /** The reference to a script from load(), or to a registered function. */
  readonly script: number;
  /** The script's SHA1 or the function's name, for error messages. */
  readonly name: string;
  readonly keys: readonly ByteString[];
  readonly args: readonly ByteString[];
  readonly run: ScriptRun;
  /** Decides how the reply is encoded. */
  readonly client: { readonly protocol: 2 | 3; readonly version: RedisVersion };
  /** Receives an error in the script's reply. @param isCounted whether INFO errorstats already counts it. */
  onError(error: ErrorReply, isCounted: boolean): void;
}

export class ScriptEnvironment implements HostEnvironment {
  readonly version: RedisVersion;
  readonly random: Random48;
  readonly lua: LuaState;
  registered: Map<ByteString, LibraryFunction> | null = null;
  /** Reference to the table of globals. */
  protected readonly globals: number;
  readonly #forFunctions: boolean;
  #call: ScriptCall | null = null;
  readonly chain: CoroutineStack;
  /** The coroutine of the running script. */
  #link: CoroutineFrame | null = null;
  #runs = 0;
  /** Set once the script was ordered to stop, although it may catch the error. */
  #isEnded = false;

  constructor(engine: LuaEngine, options: EnvironmentOptions) {
    this.version = options.version;
    this.#forFunctions = options.forFunctions ?? false;
    this.random = options.random;
    const lua = engine.newState();
    this.lua = lua;
    this.chain = new CoroutineStack(lua);
    attachEnvironment(lua, this);
    lua.openStandardLibraries();
    openRedisLibraries(lua, options.version);
    openRedisLibrary(lua, options.version, this.#forFunctions);
    openClock(lua, options.version);
    openMathLibrary(lua);
    patchInt64Arguments(lua);
    this.globals = lockGlobals(lua, options.enablesDeprecated === true || deprecatesNothing(options.version));
    lua.onHook = () => this.onHook();
  }

  close(): void {
    this.lua.close();
  }

  refuseAtEnd(error: LibraryError): void {
    throw error;
  }

  log(level: LogLevel, text: ByteString): void {
    this.run.log(level, text);
  }

  get isKilled(): boolean {
    return this.#isEnded || this.#call?.run.isKilled === true;
  }

  get run(): ScriptRun {
    if (this.#call === null) throw new Error('no script runs');
    return this.#call.run;
  }

  /** @returns a reference to the compiled script, or the compile error. */
  load(source: ByteString): { reference: number } | { error: ByteString } {
    const { lua } = this;
    if (lua.load(source, '@user_script') === LuaStatus.ok) return { reference: lua.ref() };
    const error = lua.toBytes(-1) ?? '';
    lua.pop();
    return { error };
  }

  /** Runs a script to its end, or until it is interrupted. */
  start(call: ScriptCall): Reply | typeof SUSPENDED {
    const { lua } = this;
    this.#call = call;
    this.#isEnded = false;
    if (reseedsEachScript(this.version)) this.random.seed(0);
    if (!this.#forFunctions) {
      this.#setGlobal('KEYS', call.keys);
      this.#setGlobal('ARGV', call.args);
    }
    lua.pushRef(call.script);
    if (this.#forFunctions) {
      this.#pushArray(call.keys);
      this.#pushArray(call.args);
    }
    const argumentCount = this.#forFunctions ? 2 : 0;
    const link = this.chain.enter(0, 1 + argumentCount, 'script');
    this.#link = link;
    return this.#settle(call, link, this.chain.resume(link, argumentCount));
  }

  resume(): Reply | typeof SUSPENDED {
    const call = this.#call;
    const link = this.#link;
    if (call === null || link === null) throw new Error('no script to resume');
    return this.#settle(call, link, resumeYieldedScript(this.lua, link.thread));
  }

  #settle(call: ScriptCall, link: CoroutineFrame, status: number): Reply | typeof SUSPENDED {
    const { lua } = this;
    if (status === LuaStatus.yield) return SUSPENDED;
    lua.thread = link.thread;
    try {
      return status === LuaStatus.ok ? this.#result(call) : this.#failure(call, status);
    } finally {
      lua.thread = lua.main;
      this.chain.leave(link, status !== LuaStatus.ok);
      this.chain.clear();
      this.#call = null;
      this.#link = null;
      this.#collectGarbage();
    }
  }

  #result(call: ScriptCall): Reply {
    const { lua } = this;
    lua.top = 1;
    const reply = popReply(lua, {
      protocol: call.run.protocol,
      client: call.client,
      onError: (error, isCounted) => call.onError(error, isCounted),
    });
    return reply;
  }

  #failure(call: ScriptCall, status: number): Reply {
    const { lua } = this;
    const failure = scriptErrorReply(lua, status, call.name, this.version);
    if (failure.isCounted) return failure;
    call.onError(failure, false);
    return new ErrorReply(failure.text, true);
  }

  #setGlobal(name: 'KEYS' | 'ARGV', items: readonly ByteString[]): void {
    const { lua } = this;
    lua.pushRef(this.globals);
    lua.pushBytes(name);
    this.#pushArray(items);
    lua.rawSet(-3);
    lua.pop();
  }

  #pushArray(items: readonly ByteString[]): void {
    const { lua } = this;
    lua.newTable(items.length);
    let position = 1;
    for (const item of items) {
      lua.pushBytes(item);
      lua.rawSetAt(-2, position++);
    }
  }

  /** Called from time to time while a script runs. */
  protected onHook(): void {
    const { run, chain, lua } = this;
    chain.raisePending();
    const isKilled = run.isKilled;
    if (isKilled || run.isStuck()) {
      // From now on every line raises an error, so that pcall() cannot swallow it.
      this.#isEnded = true;
      chain.watchClosely(lua.thread);
      if (isKilled) raiseKilled(lua, this.#forFunctions);
      raiseCannotYield(lua);
    }
    if (run.isInterrupted()) chain.tryToLeave();
  }

  #collectGarbage(): void {
    this.#runs++;
    if (this.#runs % COLLECTION_PERIOD === 0) this.lua.stepGarbageCollection(COLLECTION_PERIOD);
  }
}

/** EVAL and SCRIPT of one node: its cache of scripts and the Lua state they run in (eval.c). */

import type { CommandContext } from '../../commands/context.js';
import type { EffectiveCommandFlags, KnownCommand } from '../../commands/known-command.js';
import type { RunningScriptInfo, ScriptingApi } from '../../commands/scripting-api.js';
import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import {
  NEGATIVE_SCRIPT_KEYS,
  NOT_AN_INTEGER,
  noScript,
  scriptDoesNotCompile,
  TOO_MANY_SCRIPT_KEYS,
} from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import { ScriptEnvironment } from '../../scripting/environment.js';
import { Random48 } from '../../scripting/random48.js';
import type { ScriptingHost } from '../node-host.js';
import type { Monitors } from '../notifications/monitors.js';
import {
  applyScriptFlags,
  type CachedScript,
  type CacheEntry,
  readScript,
  ScriptCache,
  SHA_LENGTH,
} from './script-cache.js';
import { ScriptRunner, type ScriptRunnerHost } from './script-runner.js';

/** The size reported for the Lua state until the first script creates it. */
const EMPTY_STATE_BYTES = 31_744;

/** Scripts that EVAL has cached can be evicted, unlike those that SCRIPT LOAD has cached. */
const evictsScripts = since({ redis: '7.4.0', valkey: '8.0.0' });
const keepsWhatIsLoadedLater = since({ valkey: '8.0.0' });

export interface ScriptsHost extends ScriptRunnerHost {
  readonly version: RedisVersion;
  readonly monitors: Monitors;
}

export class Scripts implements ScriptingApi<CommandContext> {
  readonly runner: ScriptRunner;
  readonly #host: ScriptsHost;
  readonly #lua: ScriptingHost;
  readonly #cache = new ScriptCache();
  /** The generator of math.random(). It survives SCRIPT FLUSH, as in a real server. */
  readonly #random = new Random48();
  #environment: ScriptEnvironment | null = null;
  /** warmUp() made the environment, and no script has used it. */
  #isUnused = false;
  /** The Lua references of the scripts compiled in the current environment. */
  #compiled = new Map<CachedScript, number>();

  constructor(host: ScriptsHost, lua: ScriptingHost) {
    this.#host = host;
    this.#lua = lua;
    this.runner = new ScriptRunner(host, lua);
  }

  get busyError(): ErrorReply | null {
    return this.runner.busyError;
  }

  get running(): RunningScriptInfo | null {
    return this.runner.running;
  }

  get scriptCount(): number {
    return this.#cache.size;
  }

  get scriptBytes(): number {
    return this.#cache.bytes;
  }

  get stateBytes(): number {
    const environment = this.#environment;
    return environment === null || this.#isUnused || environment.lua.engine.isBroken
      ? EMPTY_STATE_BYTES
      : environment.lua.usedBytes;
  }

  /** Creates the Lua state ahead of the first script. Clients see no difference. */
  warmUp(): void {
    if (this.#environment !== null) return;
    this.#currentEnvironment();
    this.#isUnused = true;
  }

  evaluate(context: CommandContext, argv: readonly ByteString[], bySha: boolean): Reply {
    // MONITOR shows the call before the commands that it runs.
    const { monitors } = this.#host;
    if (!monitors.isEmpty) monitors.show(context.session, argv);
    const [, script, count] = argv as readonly [ByteString, ByteString, ByteString];
    if (bySha && script.length !== SHA_LENGTH) return noScript(this.#host.version);
    const keyCount = parseInteger(count);
    if (keyCount === null) return NOT_AN_INTEGER;
    if (keyCount > argv.length - 3) return TOO_MANY_SCRIPT_KEYS;
    if (keyCount < 0) return NEGATIVE_SCRIPT_KEYS;
    const cached = bySha
      ? (this.#cache.get(script) ?? noScript(this.#host.version))
      : this.#remember(script, evictsScripts(this.#host.version));
    if (cached instanceof ErrorReply) return cached;
    this.#cache.touch(cached);
    const environment = this.#currentEnvironment();
    const reference = this.#compile(environment, cached);
    if (reference instanceof ErrorReply) return reference;
    const firstArgument = 3 + Number(keyCount);
    return this.runner.run(context, {
      kind: 'eval',
      environment,
      reference,
      name: cached.sha,
      flags: cached.flags,
      readOnly: context.command.isReadonly,
      argv,
      keys: argv.slice(3, firstArgument),
      args: argv.slice(firstArgument),
    });
  }

  traitsOf(
    command: KnownCommand,
    [, script = '']: readonly ByteString[],
    bySha: boolean,
  ): EffectiveCommandFlags | null {
    if (!bySha && !script.startsWith('#!')) return null;
    const known = bySha
      ? this.#cache.get(script)
      : (this.#cache.withText(script) ?? readScript(script, this.#host.version));
    if (known === undefined || known instanceof ErrorReply || known.flags === null) return null;
    return applyScriptFlags(command, known.flags);
  }

  load(text: ByteString): ByteString | ErrorReply {
    const cached = this.#remember(text, false);
    if (cached instanceof ErrorReply) return cached;
    if (keepsWhatIsLoadedLater(this.#host.version)) this.#cache.keep(cached);
    return cached.sha;
  }

  has(sha: ByteString): boolean {
    return this.#cache.get(sha) !== undefined;
  }

  sourceOf(sha: ByteString): ByteString | null {
    return this.#cache.get(sha)?.text ?? null;
  }

  saveCache(): CacheEntry[] {
    return this.#cache.entries;
  }

  /** Restores cached scripts. Each is compiled when it first runs. */
  restoreCache(saved: readonly CacheEntry[]): void {
    for (const [script, isEvictable] of saved)
      if (!this.has(script.sha)) this.#cache.add(script, isEvictable);
  }

  flush(): void {
    this.#cache.clear();
    this.#dropEnvironment();
  }

  kill(kind: 'eval' | 'function'): Reply {
    return this.runner.kill(kind);
  }

  /** Frees the Lua state when the node stops. */
  close(): void {
    this.runner.stop();
    this.#dropEnvironment();
  }

  /** Returns the cached script for this text, compiling and caching a new one. */
  #remember(text: ByteString, isEvictable: boolean): CachedScript | ErrorReply {
    const known = this.#cache.withText(text);
    if (known !== undefined) return known;
    const script = readScript(text, this.#host.version);
    if (script instanceof ErrorReply) return script;
    const reference = this.#compile(this.#currentEnvironment(), script);
    if (reference instanceof ErrorReply) return reference;
    const evicted = this.#cache.add(script, isEvictable);
    if (evicted !== undefined) this.#onEvicted(evicted);
    return script;
  }

  #onEvicted(script: CachedScript): void {
    const reference = this.#compiled.get(script);
    if (reference !== undefined) this.#environment?.lua.unref(reference);
    this.#compiled.delete(script);
    this.#host.context.stats.evictedScripts++;
  }

  #compile(environment: ScriptEnvironment, script: CachedScript): number | ErrorReply {
    const known = this.#compiled.get(script);
    if (known !== undefined) return known;
    const compiled = environment.load(script.source);
    if ('error' in compiled) return scriptDoesNotCompile(compiled.error);
    this.#compiled.set(script, compiled.reference);
    return compiled.reference;
  }

  #currentEnvironment(): ScriptEnvironment {
    this.#isUnused = false;
    let environment = this.#environment;
    if (environment?.lua.engine.isBroken) this.#dropEnvironment();
    else if (environment !== null) return environment;
    const { version } = this.#host;
    environment = new ScriptEnvironment(this.#lua.engine(), {
      version,
      random: this.#random,
      enablesDeprecated: this.#host.context.config.values['lua-enable-deprecated-api'],
    });
    this.#environment = environment;
    return environment;
  }

  #dropEnvironment(): void {
    this.#environment?.close();
    this.#environment = null;
    this.#compiled = new Map();
  }
}

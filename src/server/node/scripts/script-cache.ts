/** The scripts that a node knows, by their SHA1 (luaScript of eval.c). They are gone when the node restarts. */

import type { EffectiveCommandFlags, KnownCommand } from '../../commands/known-command.js';
import type { RedisVersion } from '../../releases/releases.js';
import { type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { ErrorReply } from '../../resp/reply.js';
import { sha1Hex } from '../../scripting/script-digest.js';
import { parseShebang, type ScriptFlag } from '../../scripting/shebang.js';

export const SHA_LENGTH = 40;
/** The cache's overhead per script in bytes: its name, entry and headers. */
const ENTRY_BYTES = 136;
const MAX_EVICTABLE = 500;

export interface CachedScript {
  readonly sha: string;
  /** The script as the client sent it. */
  readonly text: ByteString;
  /** The script without its shebang line. */
  readonly source: ByteString;
  readonly bytes: number;
  /** The shebang's flags; null without a shebang. */
  readonly flags: ReadonlySet<ScriptFlag> | null;
}

export type CacheEntry = readonly [script: CachedScript, isEvictable: boolean];

export class ScriptCache {
  readonly #bySha = new Map<string, CachedScript>();
  /** The scripts by their text, which avoids computing the SHA1. */
  readonly #byText = new Map<ByteString, CachedScript>();
  /** The evictable scripts, least recently used first. */
  readonly #evictable = new Set<CachedScript>();
  #bytes = 0;

  get size(): number {
    return this.#bySha.size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get entries(): CacheEntry[] {
    return [...this.#bySha.values()].map((script) => [script, this.#evictable.has(script)]);
  }

  /** @param sha in upper or lower case. */
  get(sha: ByteString): CachedScript | undefined {
    return this.#bySha.get(sha) ?? this.#bySha.get(toLowerAscii(sha));
  }

  withText(text: ByteString): CachedScript | undefined {
    return this.#byText.get(text);
  }

  /** @returns the script that was evicted to make room, if any. */
  add(script: CachedScript, isEvictable: boolean): CachedScript | undefined {
    this.#bySha.set(script.sha, script);
    this.#byText.set(script.text, script);
    this.#bytes += script.bytes;
    if (isEvictable) this.#evictable.add(script);
    const [oldest] = this.#evictable;
    if (oldest === undefined || this.#evictable.size <= MAX_EVICTABLE) return undefined;
    this.#evictable.delete(oldest);
    this.#bySha.delete(oldest.sha);
    this.#byText.delete(oldest.text);
    this.#bytes -= oldest.bytes;
    return oldest;
  }

  /** Marks the script as most recently used. */
  touch(script: CachedScript): void {
    if (this.#evictable.delete(script)) this.#evictable.add(script);
  }

  /** Exempts the script from eviction. */
  keep(script: CachedScript): void {
    this.#evictable.delete(script);
  }

  clear(): void {
    this.#bySha.clear();
    this.#byText.clear();
    this.#evictable.clear();
    this.#bytes = 0;
  }
}

/** Parses a script's shebang; returns an error if it is invalid. */
export function readScript(text: ByteString, version: RedisVersion): CachedScript | ErrorReply {
  const shebang = parseShebang(text, version);
  if (shebang instanceof ErrorReply) return shebang;
  return {
    sha: sha1Hex(text),
    text,
    source: shebang.length === 0 ? text : text.slice(shebang.length),
    bytes: text.length + ENTRY_BYTES,
    flags: shebang.flags,
  };
}

/** The command's traits, with the script's flags replacing its own (scriptFlagsToCmdFlags in script.c). */
export function applyScriptFlags(
  command: KnownCommand,
  script: ReadonlySet<ScriptFlag>,
): EffectiveCommandFlags {
  const flags = new Set(command.flags);
  for (const replaced of ['stale', 'denyoom', 'write', 'may_replicate'] as const) flags.delete(replaced);
  const isWrite = !script.has('no-writes');
  if (isWrite) flags.add('write');
  if (isWrite && !script.has('allow-oom')) flags.add('denyoom');
  if (script.has('allow-stale')) flags.add('stale');
  return { isWrite, isReadonly: command.isReadonly, mayReplicate: isWrite, flags };
}

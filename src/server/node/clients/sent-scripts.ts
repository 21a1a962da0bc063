/**
 * ioredis sends a script with EVAL once per connection and with EVALSHA from then on. In a transaction or pipeline it does not
 * recover from NOSCRIPT. After reset() has emptied the script cache, its first EVALSHA of each script is therefore turned into the
 * EVAL that it would send to a new server.
 */
import type { ByteString } from '../../resp/byte-string.js';
import { sha1Hex } from '../../scripting/script-digest.js';

/** Limits per connection. The oldest scripts are dropped first. */
const MAX_SCRIPTS = 1000;
const MAX_BYTES = 8 * 1024 * 1024;

/** ioredis writes command names in lower case. Before version 5.8 it gives no library name. */
export function isScriptOfIoredis([name]: readonly ByteString[], libName: string): boolean {
  return (name === 'eval' || name === 'evalsha') && /^(?:ioredis|iovalkey|$)/.test(libName);
}

export class IoredisScriptTracker {
  /** Maps each sent script's source to its SHA1, which is null until needed. */
  readonly #sent = new Map<ByteString, string | null>();
  /** The scripts that the server has lost and the client has not used since, by SHA1. */
  readonly #lost = new Map<string, ByteString>();
  #bytes = 0;

  /** @param argv an EVAL or EVALSHA. @returns the command to run. */
  translate(argv: readonly ByteString[]): readonly ByteString[] {
    const [name, script] = argv;
    if (typeof script !== 'string') return argv;
    if (name === 'eval') {
      this.#remember(script);
      return argv;
    }
    const source = this.#lost.get(script);
    if (source === undefined) return argv;
    this.#lost.delete(script);
    return ['eval', source, ...argv.slice(2)];
  }

  /** Called when reset() has emptied the script cache. */
  markLost(): void {
    for (const [source, known] of this.#sent) {
      const sha = known ?? sha1Hex(source);
      this.#sent.set(source, sha);
      this.#lost.set(sha, source);
    }
  }

  #remember(source: ByteString): void {
    const known = this.#sent.get(source);
    if (known !== undefined) {
      if (known !== null) this.#lost.delete(known);
      return;
    }
    this.#sent.set(source, null);
    this.#bytes += source.length;
    for (const [oldest, sha] of this.#sent) {
      if (this.#sent.size <= MAX_SCRIPTS && this.#bytes <= MAX_BYTES) return;
      this.#sent.delete(oldest);
      this.#bytes -= oldest.length;
      if (sha !== null) this.#lost.delete(sha);
    }
  }
}

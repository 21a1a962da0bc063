/** Parses the input of an outgoing migration connection: first one-line replies, then commands. */
import { asBuffer, type ByteString } from '../../resp/byte-string.js';
import { RequestDecoder } from '../../resp/request-decoder.js';
import type { Argv } from './migration-host.js';

export class MigrationInputReader {
  readonly #onLine: (line: ByteString) => void;
  readonly #onCommand: (argv: Argv) => void;
  readonly #decoder = new RequestDecoder();
  #line: ByteString = '';
  /** The number of replies still expected. */
  expected = 0;

  constructor(onLine: (line: ByteString) => void, onCommand: (argv: Argv) => void) {
    this.#onLine = onLine;
    this.#onCommand = onCommand;
    this.#decoder.fromMaster = true;
  }

  push(chunk: Uint8Array): void {
    let start = 0;
    const bytes = asBuffer(chunk);
    while (this.expected > 0 && start < bytes.length) {
      const end = bytes.indexOf('\n', start);
      this.#line += bytes.latin1Slice(start, end === -1 ? bytes.length : end);
      if (end === -1) return;
      start = end + 1;
      const line = this.#line.replace(/\r$/, '');
      this.#line = '';
      this.expected--;
      this.#onLine(line);
    }
    if (start >= bytes.length) return;
    this.#decoder.push(bytes.subarray(start));
    for (let argv = this.#decoder.next(); argv !== null; argv = this.#decoder.next()) this.#onCommand(argv);
  }
}

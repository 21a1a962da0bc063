/** The log of a server that is no child of this process: read as it grows. */
import { closeSync, existsSync, openSync, readSync, unwatchFile, watchFile } from 'node:fs';

const LOOK_MS = 200;
const PIECE_BYTES = 65_536;

export class LogFile {
  readonly path: string;
  readonly #buffer = Buffer.alloc(PIECE_BYTES);
  #read = 0;
  #rest = '';
  #look: () => void = () => undefined;

  constructor(path: string) {
    this.path = path;
  }

  /** Tells every line from now on. */
  follow(onLine: (line: string) => void): void {
    this.#look = () => {
      const lines = `${this.#rest}${this.#next()}`.split('\n');
      this.#rest = lines.pop() ?? '';
      for (const line of lines) if (line !== '') onLine(line);
    };
    watchFile(this.path, { interval: LOOK_MS, persistent: false }, this.#look);
  }

  /** Tells what is left, and nothing more. */
  leave(): void {
    unwatchFile(this.path, this.#look);
    this.#look();
    this.#look = () => undefined;
  }

  #next(): string {
    if (!existsSync(this.path)) return '';
    const file = openSync(this.path, 'r');
    try {
      let text = '';
      for (;;) {
        const bytes = readSync(file, this.#buffer, 0, PIECE_BYTES, this.#read);
        if (bytes === 0) return text;
        this.#read += bytes;
        text += this.#buffer.toString('utf8', 0, bytes);
      }
    } finally {
      closeSync(file);
    }
  }
}

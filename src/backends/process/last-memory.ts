/** What a real server had in its memory when it was killed: put aside, for whoever starts it again with all that it had. */
import type { ServerCommands } from './server-commands.js';
import type { ServerDisk } from './server-disk.js';
import { pause } from './while-awake.js';

const DATA_FILE = 'dump.rdb';
const ASIDE = 'at-its-end.rdb';
const PATIENCE_MS = 2000;
/** A child that saves for a replica is in the way for a moment. */
const RETRY_MS = 10;

export class LastMemory {
  readonly #disk: ServerDisk;

  constructor(disk: ServerDisk) {
    this.#disk = disk;
  }

  /** The server is about to be killed, and clients reach it no longer. What it had saved itself stays as it is. */
  async take(commands: ServerCommands): Promise<void> {
    const saved = this.#disk.find(DATA_FILE);
    this.#disk.erase(ASIDE);
    const isDone = await Promise.race([this.#save(commands), pause(PATIENCE_MS).then(() => false)]);
    const memory = isDone ? this.#disk.find(DATA_FILE) : null;
    if (memory !== null) this.#disk.save(ASIDE, memory);
    if (saved !== null) this.#disk.save(DATA_FILE, saved);
    else if (memory !== null) this.#disk.erase(DATA_FILE);
  }

  /** It begins with that the next time. */
  bringBack(): void {
    const memory = this.#disk.find(ASIDE);
    if (memory !== null) this.#disk.save(DATA_FILE, memory);
  }

  async #save(commands: ServerCommands): Promise<boolean> {
    for (;;) {
      const answer = await commands
        .run('SAVE')
        .catch(() => commands.run('SAVE'))
        .catch(() => null);
      if (!(answer instanceof Error)) return answer === 'OK';
      await pause(RETRY_MS);
    }
  }
}

/** The working directory of a real server. */

import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Disk } from '../backend.js';

export const DATA_FILE = 'dump.rdb';

export class ServerDisk implements Disk {
  readonly path: string;
  /** Restores the original RDB file, which a restart with kept data has replaced for one start. */
  restoreRdb: (() => void) | null = null;

  constructor(path: string) {
    this.path = path;
  }

  get files(): readonly string[] {
    return readdirSync(this.path);
  }

  erase(file: string): void {
    rmSync(join(this.path, file), { recursive: true, force: true });
  }

  load(file: string): Buffer {
    return readFileSync(join(this.path, file));
  }

  /** As load(); null when there is no such file. */
  find(file: string): Buffer | null {
    return this.files.includes(file) ? this.load(file) : null;
  }

  save(file: string, content: Uint8Array | string): void {
    writeFileSync(join(this.path, file), content);
  }
}

/** The folder of a real server, for those who delete what is in it. */

import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Disk } from '../backend.js';

export class ServerDisk implements Disk {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  get files(): readonly string[] {
    return readdirSync(this.path);
  }

  erase(file?: string): void {
    for (const name of file === undefined ? this.files : [file])
      rmSync(join(this.path, name), { recursive: true, force: true });
  }

  /** The file as the server has it. */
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

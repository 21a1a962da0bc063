/**
 * The file system of an emulated container: a temporary folder, plus the host folders that are mounted
 * writable.
 */
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, isAbsolute, join, posix } from 'node:path';
import type { ContainerFiles } from '../../../shell/tools.js';
import { hostPathOf, type Mount, MountedFiles, textOfFile } from '../images/mounted-files.js';
import type { ContainerCreateOptions } from '../member/calls.js';

export interface BindMount extends Mount {
  readonly isReadOnly: boolean;
}

/** Parses a container's `Binds`. Named volumes are stored in the folder `volumes`, and last for the run. */
export function bindMountsOf({ HostConfig }: ContainerCreateOptions, volumes: string): BindMount[] {
  return (HostConfig.Binds ?? []).map((bind) => {
    const [, source = '', target = '', mode = ''] = /^(.+):(\/[^:]*)(?::(.*))?$/s.exec(bind) ?? [];
    const path = isAbsolute(source)
      ? source
      : join(volumes, encodeURIComponent(source).replaceAll('.', '%2E'));
    return { source: path, target, isReadOnly: mode.split(',').includes('ro') };
  });
}

export class ContainerDisk implements ContainerFiles {
  readonly #root: string;
  readonly #mounts: Mount[];
  /** The folders and files that come from the container's image and mounts. */
  readonly #given: MountedFiles;

  constructor(root: string, binds: readonly BindMount[], tmpfs: readonly string[]) {
    this.#root = root;
    this.#given = new MountedFiles(binds, tmpfs);
    this.#mounts = [{ source: root, target: '/' }];
    mkdirSync(root, { recursive: true });
    for (const [index, { source, target, isReadOnly }] of binds.entries()) {
      // A missing mount source is created as a folder, as Docker does.
      if (!existsSync(source)) mkdirSync(source, { recursive: true });
      // Single files and read-only folders are copied, so that the server cannot replace the user's files.
      const isShared = !isReadOnly && statSync(source).isDirectory();
      const copy = join(root, '.mounts', String(index), posix.basename(target));
      if (!isShared) cpSync(source, copy, { recursive: true, dereference: true });
      this.#mounts.push({ source: isShared ? source : copy, target });
    }
  }

  /** Returns the host path for an absolute path in the container. */
  realPathOf(path: string): string {
    return hostPathOf(posix.resolve('/', path), this.#mounts) as string;
  }

  /**
   * Returns the host path of a container folder, and creates it, because a real image would have that folder.
   */
  folderAt(path: string): string {
    mkdirSync(this.realPathOf(path), { recursive: true });
    return this.realPathOf(path);
  }

  hasFolder(path: string): boolean {
    return existsSync(this.realPathOf(path)) || this.#given.hasFolder(path);
  }

  makeFolder(path: string): void {
    if (!existsSync(this.realPathOf(path)) && !this.isReadOnly(path)) this.folderAt(path);
  }

  isReadOnly(path: string): boolean {
    return this.#given.isReadOnly(path);
  }

  read(path: string): string | null {
    return textOfFile(this.realPathOf(path));
  }

  remove(path: string): void {
    if (this.read(path) === null) this.clear(path);
    else rmSync(this.realPathOf(path));
  }

  write(path: string, text: string): void {
    mkdirSync(dirname(this.realPathOf(path)), { recursive: true });
    writeFileSync(this.realPathOf(path), text, 'latin1');
  }

  /** Copies the contents of the host folder `source` to the container folder `target`. */
  copy(source: string, target: string): void {
    this.folderAt(target);
    for (const entry of readdirSync(source, { withFileTypes: true })) {
      const [from, to] = [join(source, entry.name), posix.join(target, entry.name)];
      if (entry.isDirectory()) this.copy(from, to);
      else cpSync(from, this.realPathOf(to));
    }
  }

  /** Removes a container folder with its contents, unless it is mounted from the host. */
  clear(path: string): void {
    const real = this.realPathOf(path);
    if (real.startsWith(this.#root)) rmSync(real, { recursive: true, force: true });
  }
}

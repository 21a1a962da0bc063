/** The files of a container: a folder of the launcher, and the folders of this machine that are mounted for writing. */
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, isAbsolute, join, posix } from 'node:path';
import type { Files } from '../../../shell/tools.js';
import { type Mount, MountedFiles, sourceOf, textOfFile } from '../images/mounted-files.js';
import type { CreateOptions } from '../member/calls.js';

export interface Bind extends Mount {
  readonly isReadOnly: boolean;
}

/** @param volumes the folder for named volumes, which last for the run. */
export function bindsOf({ HostConfig }: CreateOptions, volumes: string): Bind[] {
  return (HostConfig.Binds ?? []).map((bind) => {
    const [, source = '', target = '', mode = ''] = /^(.+):(\/[^:]*)(?::(.*))?$/s.exec(bind) ?? [];
    const path = isAbsolute(source)
      ? source
      : join(volumes, encodeURIComponent(source).replaceAll('.', '%2E'));
    return { source: path, target, isReadOnly: mode.split(',').includes('ro') };
  });
}

export class ContainerDisk implements Files {
  readonly #root: string;
  readonly #mounts: Mount[];
  /** What its image and its mounts bring. */
  readonly #given: MountedFiles;

  constructor(root: string, binds: readonly Bind[], tmpfs: readonly string[]) {
    this.#root = root;
    this.#given = new MountedFiles(binds, tmpfs);
    this.#mounts = [{ source: root, target: '/' }];
    mkdirSync(root, { recursive: true });
    for (const [index, { source, target, isReadOnly }] of binds.entries()) {
      // As Docker does.
      if (!existsSync(source)) mkdirSync(source, { recursive: true });
      // A server replaces its files, and that must not reach one that is mounted by itself.
      const isShared = !isReadOnly && statSync(source).isDirectory();
      const copy = join(root, '.mounts', String(index), posix.basename(target));
      if (!isShared) cpSync(source, copy, { recursive: true, dereference: true });
      this.#mounts.push({ source: isShared ? source : copy, target });
    }
  }

  /** @param path absolute, in the container. */
  realPathOf(path: string): string {
    return sourceOf(posix.resolve('/', path), this.#mounts) as string;
  }

  /** Creates it, since an image has the usual folders. */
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

  /** @param source a folder of this machine. */
  copy(source: string, target: string): void {
    this.folderAt(target);
    for (const entry of readdirSync(source, { withFileTypes: true })) {
      const [from, to] = [join(source, entry.name), posix.join(target, entry.name)];
      if (entry.isDirectory()) this.copy(from, to);
      else cpSync(from, this.realPathOf(to));
    }
  }

  /** Empties a folder, unless it is one of this machine. */
  clear(path: string): void {
    const real = this.realPathOf(path);
    if (real.startsWith(this.#root)) rmSync(real, { recursive: true, force: true });
  }
}

/** An in-memory view of a container's files. Mounts are read from the host, but are never written to. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import type { ContainerFiles } from '../../../shell/tools.js';

export interface Mount {
  /** A file or folder of this machine. */
  readonly source: string;
  readonly target: string;
  readonly isReadOnly?: boolean;
  /** The permission bits of a copied file, which override those of its source. */
  readonly mode?: number;
}

/** Matches the folders that exist, or may exist, in the Redis and Valkey images. */
const OF_IMAGES =
  /^\/(data|tmp|etc|home|root|mnt|media|srv|opt|run(\/valkey)?|s?bin|lib|var(\/(log|lib|lib\/redis-stack|run|tmp|cache|local|opt))?|usr(\/local)?(\/(s?bin|etc|lib|share|src))?)?$|^\/(dev|proc|bitnami|opt\/bitnami|opt\/redis-stack)(\/|$)/;

export class MountedFiles implements ContainerFiles {
  #mounts: readonly Mount[];
  readonly #below: MountedFiles | undefined;
  readonly #written = new Map<string, string>();
  readonly #volumes: readonly string[] | undefined;
  readonly #removed: string[] = [];
  readonly #made: string[] = [];

  /**
   * @param volumes the container paths of volumes, whose content is unknown. If omitted, any folder may
   * exist.
   * @param below the files of the image, which the mounts hide.
   */
  constructor(mounts: readonly Mount[], volumes?: readonly string[], below?: MountedFiles) {
    this.#below = below;
    this.#mounts = mounts;
    this.#volumes = volumes;
  }

  /** Adds mounts, which replace earlier mounts at the same targets. */
  add(mounts: readonly Mount[]): void {
    this.#mounts = [...mounts, ...this.#mounts];
  }

  /** The paths in the container at which a file or folder is mounted, or to which the image has copied one. */
  get targets(): string[] {
    return [...this.#mounts.map(({ target }) => target), ...(this.#below?.targets ?? [])];
  }

  /** Whether a mounted, copied or written file exists. The file is not read, so it may be of any size. */
  has(path: string): boolean {
    if (this.#written.has(path)) return true;
    if (this.#removed.some((one) => isWithin(path, one))) return false;
    const source = hostPathOf(path, this.#mounts);
    return source === null ? (this.#below?.has(path) ?? false) : existsSync(source);
  }

  hasFolder(path: string): boolean {
    if (this.#below?.hasFolder(path)) return true;
    if (this.#volumes === undefined || OF_IMAGES.test(path) || this.isInVolume(path)) return true;
    const known = [
      ...this.#mounts.map(({ target }) => target),
      ...this.#volumes,
      ...this.#made,
      ...this.#written.keys(),
    ];
    const source = hostPathOf(path, this.#mounts);
    return known.some((one) => isWithin(one, path)) || (source !== null && existsSync(source));
  }

  makeFolder(path: string): void {
    this.#made.push(path);
  }

  isInVolume(path: string): boolean {
    return this.#volumes?.some((target) => isWithin(path, target)) ?? false;
  }

  isReadOnly(path: string): boolean {
    const mount = innermost(path, this.#mounts);
    const isCovered = (volume: string): boolean =>
      isWithin(path, volume) && isWithin(volume, mount?.target ?? '/');
    return mount?.isReadOnly === true && !this.#volumes?.some(isCovered);
  }

  isExecutable(path: string): boolean {
    const source = hostPathOf(path, this.#mounts);
    if (process.platform === 'win32' || this.#written.has(path) || textOfFile(source) === null) return true;
    return ((innermost(path, this.#mounts)?.mode ?? statSync(source as string).mode) & 0o111) !== 0;
  }

  read(path: string): string | null {
    if (this.#removed.some((one) => isWithin(path, one))) return this.#written.get(path) ?? null;
    const source = hostPathOf(path, this.#mounts);
    return (
      this.#written.get(path) ?? (source === null ? this.#below?.read(path) : textOfFile(source)) ?? null
    );
  }

  remove(path: string): void {
    this.#removed.push(path);
    for (const one of this.#written.keys()) if (isWithin(one, path)) this.#written.delete(one);
  }

  write(path: string, text: string): void {
    this.#written.set(posix.resolve('/', path), text);
  }
}

/** Returns the host path for a container path, using the innermost mount, or null if no mount contains it. */
export function hostPathOf(path: string, mounts: readonly Mount[]): string | null {
  const mount = innermost(path, mounts);
  return mount === undefined ? null : join(mount.source, restOf(path, mount.target));
}

function innermost(path: string, mounts: readonly Mount[]): Mount | undefined {
  return mounts
    .filter(({ target }) => isWithin(path, target))
    .sort((one, other) => restOf(path, one.target).length - restOf(path, other.target).length)[0];
}

function isWithin(path: string, folder: string): boolean {
  return !/^\.\.(\/|$)/.test(restOf(path, folder));
}

function restOf(path: string, folder: string): string {
  return posix.relative(posix.resolve('/', folder), posix.resolve('/', path));
}

/**
 * Reads a file as latin1. Returns null for anything but a readable regular file, because a pipe would block.
 */
export function textOfFile(path: string | null): string | null {
  try {
    return path !== null && statSync(path).isFile() ? readFileSync(path, 'latin1') : null;
  } catch {
    return null;
  }
}

/** Manages the AOF's directory, manifest and files on the disk (aof.c). */
import { byteStringToBytes, bytesToByteString } from '../resp/byte-string.js';
import { AofManifest, AofManifestError } from './aof-manifest.js';
import type { PersistenceHost } from './persistence-host.js';
import { StartError } from './start-error.js';

export class AofFiles {
  readonly #host: PersistenceHost;
  #manifest = AofManifest.EMPTY;

  constructor(host: PersistenceHost) {
    this.#host = host;
  }

  /** The manifest as it is on disk. */
  get manifest(): AofManifest {
    return this.#manifest;
  }

  pathOf(name: string): string {
    return `${this.#host.config.appenddirname}/${name}`;
  }

  /** @throws StartError when the manifest is malformed or unreadable. */
  loadManifest(): void {
    this.#manifest = AofManifest.EMPTY;
    const { storage, config, log } = this.#host;
    if (!storage.isDirectory(config.appenddirname)) {
      log('debug', `The AOF directory ${config.appenddirname} doesn't exist`);
      return;
    }
    const content = storage.read(this.pathOf(this.#manifestName));
    if (content === null && storage.size(this.pathOf(this.#manifestName)) !== null) {
      const text = `Fatal error: can't open the AOF manifest file ${this.#manifestName} for reading`;
      log('warning', text);
      throw new StartError(text);
    }
    if (content === null) {
      log('debug', `The AOF manifest file ${this.#manifestName} doesn't exist`);
      return;
    }
    try {
      this.#manifest = AofManifest.parse(bytesToByteString(content));
    } catch (error) {
      if (!(error instanceof AofManifestError)) throw error;
      log('warning', '\n*** FATAL AOF MANIFEST FILE ERROR ***\n');
      if (error.line !== null) {
        log('warning', `Reading the manifest file, at line ${error.lineNumber}\n`);
        log('warning', `>>> '${error.line}'\n`);
      }
      log('warning', `${error.message}\n`);
      throw new StartError(error.message, { cause: error });
    }
  }

  /** Writes this manifest. @returns false on failure, which is logged. */
  commit(manifest: AofManifest): boolean {
    try {
      this.#host.storage.write(this.pathOf(this.#manifestName), byteStringToBytes(manifest.format()), true);
    } catch (error) {
      this.#host.log(
        'warning',
        `Can't open the AOF manifest file temp-${this.#manifestName}: ${systemErrorText(error)}`,
      );
      return false;
    }
    this.#manifest = manifest;
    return true;
  }

  /** Creates the AOF directory. @returns false on failure, which is logged. */
  makeDirectory(): boolean {
    const { storage, config, log } = this.#host;
    try {
      storage.makeDirectory(config.appenddirname);
      return true;
    } catch (error) {
      log(
        'warning',
        `Can't open or create append-only dir ${config.appenddirname}: ${systemErrorText(error)}`,
      );
      return false;
    }
  }

  /** Creates an empty file. @returns false on failure, which is logged. */
  createFile(name: string): boolean {
    try {
      this.#host.storage.write(this.pathOf(name), new Uint8Array(0), false);
      return true;
    } catch (error) {
      this.#host.log('warning', `Can't open the append-only file ${name}: ${systemErrorText(error)}`);
      return false;
    }
  }

  /** Deletes the files that a rewrite has made obsolete, unless aof-disable-auto-gc is set. */
  removeHistory(): void {
    const { storage, config, log } = this.#host;
    if (config['aof-disable-auto-gc'] || this.#manifest.history.length === 0) return;
    for (const { name } of this.#manifest.history) {
      log('notice', `Removing the history file ${name} in the background`);
      storage.remove(this.pathOf(name));
    }
    this.commit(this.#manifest.withoutHistory());
  }

  /** Moves a single-file AOF from before Redis 7.0 into the AOF directory, as the base. @throws StartError */
  upgradeOldFile(): void {
    const { storage, config, log } = this.#host;
    const { appendfilename: name, appenddirname: directory } = config;
    if (storage.size(name) === null) return;
    const { base, increments, isEmpty } = this.#manifest;
    const wasInterrupted =
      base?.name === name && increments.length === 0 && storage.size(this.pathOf(name)) === null;
    if (storage.isDirectory(directory) && !isEmpty && !wasInterrupted) return;
    if (!this.makeDirectory() || !this.commit(AofManifest.upgraded(name))) {
      throw new StartError(`Can't open or create append-only dir ${directory}`);
    }
    try {
      storage.rename(name, this.pathOf(name));
    } catch (error) {
      const text = `Error trying to move the old AOF file ${name} into dir ${directory}: ${systemErrorText(error)}`;
      log('warning', text);
      throw new StartError(text, { cause: error });
    }
    log(
      'notice',
      `Successfully migrated an old-style AOF file (${name}) into the AOF directory (${directory}).`,
    );
  }

  get #manifestName(): string {
    return `${this.#host.config.appendfilename}.manifest`;
  }
}

/** The system's error text. */
export function systemErrorText(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/**
 * Assembles a server's configuration from a file, standard input and command-line options, as redis-server does (loadServerConfig
 * in config.c, main in server.c).
 */
import { accessSync, constants, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { ConfigFile } from '../commands/context.js';
import type { ConfigLine } from '../config/config.js';
import { ConfigError } from '../config/config-error.js';
import { type CommandLine, parseConfigFile } from '../config/config-file.js';
import { DirectoryStorage } from '../io/directory-storage.js';
import { globFiles } from '../io/glob-files.js';
import { strerror } from '../io/strerror.js';
import type { RedisVersion } from '../releases/releases.js';
import { type ByteString, fromByteString, toByteString } from '../resp/byte-string.js';

/** The configuration cannot be read or used. The message is a line for the log. */
export class UnreadableConfig extends Error {}

/** The input and files of a server that runs inside another program, and so cannot use that program's own. */
export interface ConfigSource {
  readonly stdin: ByteString;
  /** The real path of a file that the server is asked to read. */
  pathOf(path: string): string;
  adapt(lines: ConfigLine[]): ConfigLine[];
}

export class ServerConfig {
  /** The configuration file's absolute path, if any. */
  readonly path: string | null;
  readonly #commandLine: CommandLine;
  readonly #workingDirectory: string;
  readonly #version: RedisVersion;
  readonly #source: ConfigSource | undefined;
  /** The text from standard input, which can be read only once. */
  readonly stdin: ByteString;

  constructor(
    commandLine: CommandLine,
    workingDirectory: string,
    version: RedisVersion,
    source?: ConfigSource,
  ) {
    this.#source = source;
    this.#version = version;
    this.#commandLine = commandLine;
    this.#workingDirectory = workingDirectory;
    this.path = commandLine.file === null ? null : this.#pathOf(commandLine.file);
    this.stdin = commandLine.readsStdin ? (source?.stdin ?? readText('/dev/stdin', '-')) : '';
  }

  /** The directives in their order, but with a single `dir` first. @throws ConfigError, UnreadableConfig. */
  read(): ConfigLine[] {
    const text = this.path === null ? '' : this.#readFiles(this.path).join('');
    const parsed = parseConfigFile(
      `${text}${this.stdin}\n${this.#commandLine.options}`,
      (pattern) => this.#include(pattern),
      this.#version,
    );
    const lines = this.#source?.adapt(parsed) ?? parsed;
    const directory = this.#directoryOf(lines);
    return [
      { name: 'dir', args: [directory], number: null, text: '' },
      ...lines.filter(({ name }) => name !== 'dir'),
    ];
  }

  /** A Sentinel keeps its state in the file. @throws UnreadableConfig */
  requireWritableFile(): void {
    if (this.path === null)
      throw new UnreadableConfig('Sentinel needs config file on disk to save state. Exiting...');
    try {
      accessSync(this.path, constants.W_OK);
    } catch (error) {
      throw new UnreadableConfig(
        `Sentinel config file ${this.path} is not writable: ${strerror(error)}. Exiting...`,
        { cause: error },
      );
    }
  }

  /** The file that CONFIG REWRITE writes; null if there is none. */
  get file(): ConfigFile | null {
    const { path } = this;
    if (path === null) return null;
    const storage = new DirectoryStorage('/', () => undefined);
    return {
      path,
      read: () => {
        const content = storage.read(toByteString(path));
        return content === null ? null : Buffer.from(content).toString('latin1');
      },
      write: (text) => storage.write(toByteString(path), Buffer.from(text, 'latin1'), true),
    };
  }

  /** The final working directory. As in Redis, each `dir` is relative to the previous one. */
  #directoryOf(lines: readonly ConfigLine[]): ByteString {
    const storage = new DirectoryStorage(this.#workingDirectory, () => undefined);
    for (const { name, args, number, text } of lines) {
      if (name !== 'dir' || args.length !== 1) continue;
      const problem = enter(storage, args[0]!);
      if (problem !== null) throw new ConfigError(problem, number, text);
    }
    return storage.directory;
  }

  #include(pattern: ByteString): ByteString[] {
    return [this.#readFiles(this.#pathOf(fromByteString(pattern))).join('')];
  }

  #pathOf(path: string): string {
    return this.#source?.pathOf(path) ?? resolve(this.#workingDirectory, path);
  }

  #readFiles(path: string): ByteString[] {
    if (!/[*?[]/.test(path)) return [readText(path, path)];
    return globFiles(path).map((file) => readText(file, file));
  }
}

/** @returns the system's error text, or null. */
function enter(storage: DirectoryStorage, directory: ByteString): string | null {
  try {
    storage.changeDirectory(directory);
    return null;
  } catch (error) {
    return strerror(error);
  }
}

function readText(path: string, shown: string): ByteString {
  try {
    return readFileSync(path === '/dev/stdin' ? 0 : path, 'latin1');
  } catch (error) {
    throw new UnreadableConfig(`Fatal error, can't open config file '${shown}': ${strerror(error)}`, {
      cause: error,
    });
  }
}

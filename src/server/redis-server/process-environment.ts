/**
 * The process that a server appears to be. The `run` command makes one for each server that it runs in its
 * own process, in place of a redis-server program.
 */
import { writeSync } from 'node:fs';
import type { ByteString } from '../resp/byte-string.js';

export interface ProcessEnvironment {
  readonly pid: number;
  readonly hasArguments: boolean;
  readonly isTty: boolean;
  /** The server's umask; undefined to use this process's. */
  readonly umask?: number | undefined;
  nowMs(): number;
  print(text: ByteString): void;
  printError(text: ByteString): void;
}

const STDOUT = 1;

export function realProcessEnvironment(): ProcessEnvironment {
  return {
    pid: process.pid,
    hasArguments: process.argv.length > 3,
    get isTty() {
      return process.stdout.isTTY === true;
    },
    nowMs: () => Date.now(),
    print: (text) => void writeSync(STDOUT, text, null, 'latin1'),
    printError: (text) => void process.stderr.write(text, 'latin1'),
  };
}

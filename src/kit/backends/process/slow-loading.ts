/**
 * Makes a real server load for as long as a test wants. Its RDB file gets expired keys, which it reads slowly and then
 * discards. https://rdb.fnordig.de/file_format.html
 */

import { DATA_FILE, type ServerDisk } from './server-disk.js';

const DELAY_MS = 10;
/** Directives for a delay after each key, and for replying to clients during the load. */
const SLOW_LOADING = `key-load-delay ${1000 * DELAY_MS}\nloading-process-events-interval-bytes 1024\n`;

/** The RDB opcode that selects database 0. */
const FIRST_DATABASE = Buffer.from([0xfe, 0]);
const END = 0xff;
/** An RDB checksum of zeros, which turns the verification off. */
const NO_CHECKSUM = Buffer.alloc(8);
const EMPTY_FILE = Buffer.concat([Buffer.from('REDIS0009'), Buffer.from([END]), NO_CHECKSUM]);

/** Removes the delay from a configuration file that an earlier start has left. */
export function withoutSlowLoading(configuration: string): string {
  return configuration.replace(/^(?:key-load-delay|loading-process-events-interval-bytes) .*\n/gm, '');
}

/**
 * Pads the RDB file so that loading it takes `loadingMs`.
 * @param loadingMs 0 for no delay.
 * @returns the configuration with the directives that it needs.
 */
export function prepareSlowLoading(disk: ServerDisk, configuration: string, loadingMs: number): string {
  if (loadingMs === 0) return configuration;
  disk.save(DATA_FILE, withExpiredKeys(disk.find(DATA_FILE), loadingMs));
  return `${configuration}${SLOW_LOADING}`;
}

function withExpiredKeys(file: Buffer | null, loadingMs: number): Buffer {
  const before = file ?? EMPTY_FILE;
  const contents = Buffer.from(before.subarray(0, before.length - 1 - NO_CHECKSUM.length));
  // Rename the RDB field `repl-id` to force a full resync. After a partial one, a replica would keep the
  // expired keys that are added here.
  const stream = contents.indexOf('repl-id');
  if (stream >= 0) contents.write('unknown', stream);
  const keys = Array.from({ length: Math.ceil(loadingMs / DELAY_MS) }, (_, index) => expiredKey(index));
  return Buffer.concat([contents, FIRST_DATABASE, ...keys, Buffer.from([END]), NO_CHECKSUM]);
}

/** A string key that expired in the first millisecond of 1970. */
function expiredKey(index: number): Buffer {
  const name = Buffer.from(`loading:${index}`);
  const value = Buffer.alloc(255, '.');
  const expiry = Buffer.from([0xfc, 1, 0, 0, 0, 0, 0, 0, 0]);
  // The value's length, in the 14-bit encoding of RDB.
  const length = Buffer.from([0x40, value.length]);
  return Buffer.concat([expiry, Buffer.from([0, name.length]), name, length, value]);
}

/**
 * Has a real server load for as long as a test wants: its RDB file gets keys whose life has been over for long, which it reads
 * one by one, slowly, and forgets. https://rdb.fnordig.de/file_format.html
 */

import type { ServerDisk } from './server-disk.js';

const DATA_FILE = 'dump.rdb';
const DELAY_MS = 10;
/** For its configuration file: a pause after each key, and a look at its clients now and then. */
const SLOW_LOADING = `key-load-delay ${1000 * DELAY_MS}\nloading-process-events-interval-bytes 1024\n`;

/** Selects database 0. */
const FIRST_DATABASE = Buffer.from([0xfe, 0]);
const END = 0xff;
/** Instead of a checksum: there is none. */
const NO_CHECKSUM = Buffer.alloc(8);
const EMPTY_FILE = Buffer.concat([Buffer.from('REDIS0009'), Buffer.from([END]), NO_CHECKSUM]);

/** Makes the disk of a server ready for loading that takes so long, 0: as long as it takes. @returns its configuration. */
export function prepareLoading(disk: ServerDisk, configuration: string, loadingMs: number): string {
  if (loadingMs === 0) return configuration;
  disk.save(DATA_FILE, withExpiredKeys(disk.find(DATA_FILE), loadingMs));
  return `${configuration}${SLOW_LOADING}`;
}

/** @param file null: there are no data. */
function withExpiredKeys(file: Buffer | null, loadingMs: number): Buffer {
  const before = file ?? EMPTY_FILE;
  const contents = Buffer.from(before.subarray(0, before.length - 1 - NO_CHECKSUM.length));
  // Whoever went on in the stream of his master would keep these keys: another name, and it is not read.
  const stream = contents.indexOf('repl-id');
  if (stream >= 0) contents.write('unknown', stream);
  const keys = Array.from({ length: Math.ceil(loadingMs / DELAY_MS) }, (_, index) => expiredKey(index));
  return Buffer.concat([contents, FIRST_DATABASE, ...keys, Buffer.from([END]), NO_CHECKSUM]);
}

/** A string that lived until the first millisecond of 1970. */
function expiredKey(index: number): Buffer {
  const name = Buffer.from(`loading:${index}`);
  const value = Buffer.alloc(255, '.');
  const life = Buffer.from([0xfc, 1, 0, 0, 0, 0, 0, 0, 0]);
  // A length in 14 bits.
  const length = Buffer.from([0x40, value.length]);
  return Buffer.concat([life, Buffer.from([0, name.length]), name, length, value]);
}

/** RDB files for tests: saved by a built-in server, or written byte by byte. */
import { expect } from 'vitest';
import { readSnapshot, type ServerOptions, startServer, type TestNode } from '../../../src/index.js';
import { errorMatching } from './testkit.js';

export const DUMPED_AT_MS = Date.UTC(2020, 0, 1);

/** The file that a server saves after these commands. A string is split at its spaces. */
export async function dumpAfter(commands: (string | string[])[], options: ServerOptions = {}) {
  await using server = await startServer({ clock: 'manual', startTime: DUMPED_AT_MS, ...options });
  for (const command of commands)
    await server.primary.command(...(typeof command === 'string' ? command.split(' ') : command));
  return await dumpOf(server.primary);
}

export async function dumpOf(node: TestNode): Promise<Buffer> {
  await node.command('SAVE');
  return Buffer.from(node.process.storage.read('dump.rdb')!);
}

export const expectRefusal = (files: unknown[], words: string | RegExp) =>
  expect(readSnapshot(...(files as string[]))).rejects.toMatchObject(
    errorMatching('INVALID_ARGUMENT', words),
  );

/** A file with these records, in latin1, and without a checksum. */
export const rdbFile = (records: string, header = 'REDIS0011') =>
  Buffer.from(`${header}${records}\xff${'\0'.repeat(8)}`, 'latin1');

/** The encoding of a string of up to 63 bytes. */
export const rdbString = (value: string) => String.fromCharCode(value.length) + value;

export const rdbStringKey = (name: string) => `\0${rdbString(name)}${rdbString('v')}`;

export function rdbTime(atMs: number): string {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64LE(BigInt(atMs));
  return bytes.toString('latin1');
}

/** The encoded id of a module type, whose name has nine characters. */
export const rdbModuleId = (name: string) =>
  `\x81${Buffer.from(`${name}AA`, 'base64url').toString('latin1')}`;

/**
 * Ports for a test that listens later, or expects a refusal. A port from listen(0) is not safe, because another process can get it
 * once it is closed. These lie above the ports that nodes choose, and below the ephemeral ones.
 */
import { randomInt } from 'node:crypto';
import { createServer } from 'node:net';
import { isLocalPortInUse } from '../../src/interception/addresses/own-servers.js';

const FIRST_PORT = 18_000;
const RANGES = 20;
const RANGE_SIZE = 100;
const BUS_OFFSET = 10_000;

interface Range {
  readonly first: number;
  readonly size: number;
  next: number;
}

let reserved: Promise<Range> | undefined;

/** The first of `count` consecutive ports that are free, as their bus ports are. */
export async function freePorts(count: number): Promise<number> {
  reserved ??= reserveRange();
  const range = await reserved;
  for (let attempt = 0; attempt < range.size; attempt++) {
    if (range.next + count > range.size) range.next = 0;
    const first = range.first + range.next;
    range.next += count;
    const ports = Array.from({ length: count }, (_, index) => [first + index, first + index + BUS_OFFSET]);
    if (!ports.flat().some(isLocalPortInUse)) return first;
  }
  throw new Error(`There are no ${count} free ports among the ${range.size} from ${range.first} on.`);
}

export function freePort(): Promise<number> {
  return freePorts(1);
}

/** A process keeps its range by listening on the first port. If all are reserved, it shares them. */
async function reserveRange(): Promise<Range> {
  const from = randomInt(RANGES);
  for (let index = 0; index < RANGES; index++) {
    const port = FIRST_PORT + RANGE_SIZE * ((from + index) % RANGES);
    const guard = createServer((socket) => socket.destroy()).unref();
    const isListening = await new Promise((resolve) =>
      guard.on('error', () => resolve(false)).listen(port, '127.0.0.1', () => resolve(true)),
    );
    if (isListening) return { first: port + 1, size: RANGE_SIZE - 1, next: randomInt(RANGE_SIZE) };
  }
  return { first: FIRST_PORT, size: RANGES * RANGE_SIZE, next: randomInt(RANGES * RANGE_SIZE) };
}

/** Reads the keys of a real server on a connection of its own, with commands that each take little time. */
import { hashSlotOfBytes } from '../../../../fixtures/key-slot.js';
import type { BufferReply, CommandArgument } from '../../../api/types/nodes.js';
import { RedisTestClusterError } from '../../../base/error.js';
import type { ClockController } from '../../../server/io/clock-controller.js';
import { JSON_TYPE } from '../../../server/modules/json/type-name.js';
import { type ByteString, byteStringToBytes, bytesToByteString } from '../../../server/resp/byte-string.js';
import { globMatches } from '../../../server/structures/glob.js';
import { withRealTimeout } from '../../backends/process/real-time.js';
import { scanKeys } from '../../components/data/scan-keys.js';
import { clusterStateOf } from '../../components/nodes/cluster-state-of.js';
import { CommandClient } from '../../components/nodes/command-client.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import {
  type KeyReader,
  type KeyTypeAndTtl,
  MAX_VALUE_BYTES,
  PAGE_SIZE,
  pageOffset,
  type ValuePage,
} from './key-reader.js';

type Row = readonly ByteString[];

/** The number of elements per round trip. */
const BATCH = 2000;
/** The real time after which a server that has not replied counts as missing. */
const REPLY_TIMEOUT_MS = 5000;
/** The most names that are fetched from one server. An attached one can have more than fit into memory. */
const MAX_NAMES = 1_000_000;

const SIZE_COMMANDS: ReadonlyMap<string, string> = new Map([
  ['string', 'STRLEN'],
  ['list', 'LLEN'],
  ['set', 'SCARD'],
  ['hash', 'HLEN'],
  ['zset', 'ZCARD'],
  ['stream', 'XLEN'],
]);

export class ServerKeyReader implements KeyReader {
  readonly #node: TestNode;
  readonly #client: CommandClient;
  readonly #db: number;

  constructor(node: TestNode, clockController: ClockController, db: number) {
    this.#node = node;
    this.#client = new CommandClient(node.backendNode, clockController, { isOperator: true });
    this.#db = db;
  }

  async names(pattern: ByteString, slot?: number): Promise<ByteString[]> {
    if (slot !== undefined) {
      const inSlot = stringsOf(await this.#run(['CLUSTER', 'GETKEYSINSLOT', slot, MAX_NAMES + 1]));
      checkCount(inSlot.length);
      return pattern === '*' ? inSlot : inSlot.filter((name) => globMatches(pattern, name));
    }
    const names = new Set<ByteString>();
    for await (const found of scanKeys((command) => this.#run(command), pattern)) {
      for (const name of found) names.add(name);
      checkCount(names.size);
    }
    return [...names];
  }

  async facts(name: ByteString): Promise<KeyTypeAndTtl | null> {
    const [type, ttl] = await Promise.all([this.#onKey('TYPE', name), this.#onKey('PTTL', name)]);
    return String(type) === 'none'
      ? null
      : { type: String(type), ttlMs: Number(ttl) < 0 ? null : Number(ttl) };
  }

  async part(name: ByteString, type: string, offset: number): Promise<ValuePage | null> {
    if (type === JSON_TYPE) {
      const [text = ''] = stringsOf(await this.#onKey('JSON.GET', name));
      return { size: text.length, text };
    }
    const sizeCommand = SIZE_COMMANDS.get(type);
    if (sizeCommand === undefined) return null;
    const size = Number(await this.#onKey(sizeCommand, name));
    if (type !== 'string') return { size, rows: await this.#rows(name, type, pageOffset(offset, size)) };
    const [text = ''] = stringsOf(await this.#onKey('GETRANGE', name, 0, MAX_VALUE_BYTES - 1));
    return { size, text };
  }

  close(): void {
    this.#client.close();
  }

  async #rows(name: ByteString, type: string, first: number): Promise<Row[]> {
    const last = first + PAGE_SIZE - 1;
    if (type === 'list') return rowsOf(await this.#onKey('LRANGE', name, first, last), 1);
    if (type === 'zset') return rowsOf(await this.#onKey('ZRANGE', name, first, last, 'WITHSCORES'), 2);
    // The other types have no access by index, so the elements before the page are read and dropped.
    const rows: Row[] = [];
    let toSkip = first;
    for (let cursor: string | null = '0'; cursor !== null && rows.length < PAGE_SIZE; ) {
      const count = Math.min(BATCH, toSkip + PAGE_SIZE - rows.length);
      const [next, found] = await this.#batch(name, type, cursor, count);
      rows.push(...found.slice(toSkip, toSkip + PAGE_SIZE - rows.length));
      toSkip = Math.max(0, toSkip - found.length);
      cursor = next;
    }
    return rows;
  }

  /** Reads about `count` elements of a stream, hash or set. The returned cursor is null after the last one. */
  async #batch(
    name: ByteString,
    type: string,
    cursor: string,
    count: number,
  ): Promise<[string | null, Row[]]> {
    if (type === 'stream') {
      const entries = await this.#onKey('XRANGE', name, cursor, '+', 'COUNT', count);
      const rows = (entries as BufferReply[]).map(stringsOf);
      return [rows.length < count ? null : `(${rows.at(-1)?.[0]}`, rows];
    }
    const reply = await this.#onKey(type === 'hash' ? 'HSCAN' : 'SSCAN', name, cursor, 'COUNT', count);
    const [next, found] = reply as [Buffer, Buffer[]];
    return [String(next) === '0' ? null : String(next), rowsOf(found, type === 'hash' ? 2 : 1)];
  }

  #onKey(command: string, name: ByteString, ...rest: readonly CommandArgument[]): Promise<BufferReply> {
    const own = [command, byteStringToBytes(name), ...rest];
    const isImporting = clusterStateOf(this.#node)?.myself.slots.has(hashSlotOfBytes(name)) === false;
    return isImporting ? this.#run(['ASKING'], own) : this.#run(own);
  }

  /** Sends a pipeline, and returns its last reply. */
  async #run(...commands: readonly (readonly CommandArgument[])[]): Promise<BufferReply> {
    const select = this.#db === 0 ? [] : [['SELECT', this.#db]];
    const replies = await withRealTimeout(
      REPLY_TIMEOUT_MS,
      this.#client.runAllForBytes([...select, ...commands]),
    );
    if (replies === undefined)
      throw new RedisTestClusterError('TIMEOUT', `it did not reply within ${REPLY_TIMEOUT_MS} ms`);
    return replies.at(-1) as BufferReply;
  }
}

function checkCount(names: number): void {
  if (names > MAX_NAMES)
    throw new RedisTestClusterError(
      'UNSUPPORTED',
      'it has more than a million matching keys; use a narrower pattern',
    );
}

/** All strings of a reply, at any depth. */
function stringsOf(reply: BufferReply): ByteString[] {
  if (Array.isArray(reply)) return reply.flatMap(stringsOf);
  return Buffer.isBuffer(reply) ? [bytesToByteString(reply)] : [];
}

function rowsOf(reply: BufferReply, width: number): Row[] {
  const cells = stringsOf(reply);
  return Array.from({ length: cells.length / width }, (_, row) =>
    cells.slice(row * width, (row + 1) * width),
  );
}

/** Reads the keys of real servers with SCAN, and their values with the read command of each type. */
import type { DataEntry } from '../../../../api/data/entry.js';
import { type StringOrBytes, textOfBytes } from '../../../../api/data/text.js';
import type { BufferReply } from '../../../../api/types/nodes.js';
import { JSON_TYPE } from '../../../../server/modules/json/type-name.js';
import { type ByteString, bytesToByteString } from '../../../../server/resp/byte-string.js';
import type { Kit } from '../../kit.js';
import { clusterStateOf } from '../../nodes/cluster-state-of.js';
import type { TestNode } from '../../nodes/test-node.js';
import { scanKeys } from '../scan-keys.js';
import type { DataMasters } from '../snapshot/masters.js';
import { type CommandArgv, KeyRouter } from './key-router.js';
import { type BytePair, scoredMember, sortedFields, sortedMembers, toTextPair } from './sorted-values.js';

/** The command that reads a whole value, without its key, by the reply of TYPE. */
const READS = new Map<string, CommandArgv>([
  ['string', ['GET']],
  ['hash', ['HGETALL']],
  ['list', ['LRANGE', 0, -1]],
  ['set', ['SMEMBERS']],
  ['zset', ['ZRANGE', 0, -1, 'WITHSCORES']],
  ['stream', ['XRANGE', '-', '+']],
  [JSON_TYPE, ['JSON.GET']],
]);

export class ServerValueReader {
  readonly #masters: DataMasters;
  readonly #router: KeyRouter;

  constructor(call: string, kit: Kit, masters: DataMasters, db: number) {
    this.#masters = masters;
    this.#router = new KeyRouter(call, kit, db);
  }

  names(pattern: ByteString): Promise<ByteString[]> {
    return this.#scan(pattern).finally(() => this.#router.close());
  }

  entries(pattern: ByteString): Promise<DataEntry[]> {
    return this.#scan(pattern)
      .then((names) => this.#read(names.map(textOfBytes)))
      .then((entries) => entries.filter((entry) => entry !== null))
      .finally(() => this.#router.close());
  }

  async #scan(pattern: ByteString): Promise<ByteString[]> {
    const names = new Set<ByteString>();
    // Importing masters come last, so that a key that migrates meanwhile is found on one of the two.
    const imports = (node: TestNode): number =>
      Number(Boolean(clusterStateOf(node)?.slots.importingFrom.size));
    for (const master of this.#masters.nodes.toSorted((one, other) => imports(one) - imports(other))) {
      const run = async (command: CommandArgv) =>
        (await this.#router.run(master, [command]))[0] as BufferReply;
      for await (const found of scanKeys(run, pattern))
        for (const name of found) if (this.#masters.serves(master, name)) names.add(name);
    }
    return [...names].sort();
  }

  /** Returns an entry for each key, or null if the key has expired or was deleted since the scan. */
  async #read(keys: readonly StringOrBytes[]): Promise<(DataEntry | null)[]> {
    const types = (await this.#router.send(keys.map((key) => ({ key, commands: [['TYPE', key]] })))).map(
      String,
    );
    const reads = keys.map((key, index) => {
      const [name, ...rest] = READS.get(types[index] as string) ?? ['TYPE'];
      return { key, commands: [[name as string, key, ...rest]] };
    });
    const replies = await this.#router.send(reads, ({ message }) =>
      /^WRONGTYPE|wrong Redis type/.test(message),
    );
    // Read a key again if a client has replaced it with another type between the two commands.
    const changed = keys.filter((_, index) => replies[index] instanceof Error);
    const again = (changed.length === 0 ? [] : await this.#read(changed)).reverse();
    return replies.map((reply, index) =>
      reply instanceof Error
        ? (again.pop() ?? null)
        : entryOf(keys[index] as StringOrBytes, types[index] as string, reply),
    );
  }
}

function entryOf(key: StringOrBytes, type: string, reply: BufferReply): DataEntry | null {
  const isEmpty = Array.isArray(reply) && reply.length === 0 && type !== 'stream';
  if (type === 'none' || reply === null || isEmpty) return null;
  switch (type) {
    case 'string':
      return { key, type, value: textOfBytes(bytesToByteString(reply as Buffer)) };
    case 'hash':
      return { key, type, value: sortedFields(pairsOf(reply)) };
    case 'list':
      return { key, type, value: stringsOf(reply).map(textOfBytes) };
    case 'set':
      return { key, type, value: sortedMembers(stringsOf(reply)) };
    case 'zset': {
      const numberOf = (score: string): number => Number(score.replace('inf', 'Infinity'));
      return {
        key,
        type,
        value: pairsOf(reply).map(([member, score]) => scoredMember(member, numberOf(score))),
      };
    }
    case 'stream': {
      const items = (reply as [Buffer, Buffer[]][]).map(([id, fields]) => ({
        id: String(id),
        fields: pairsOf(fields).map(toTextPair),
      }));
      return { key, type, value: items };
    }
    case JSON_TYPE:
      return { key, type: 'json', value: String(reply) };
    default:
      return { key, type: 'other', value: type };
  }
}

function stringsOf(reply: BufferReply): ByteString[] {
  return (reply as Buffer[]).map(bytesToByteString);
}

function pairsOf(reply: BufferReply): BytePair[] {
  const strings = stringsOf(reply);
  return Array.from({ length: strings.length / 2 }, (_, index) => [
    strings[2 * index] as ByteString,
    strings[2 * index + 1] as ByteString,
  ]);
}

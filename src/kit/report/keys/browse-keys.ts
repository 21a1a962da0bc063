/** The keys and values that the web UI shows, one page at a time. Loaded on first use. */
import { hashSlotOfBytes } from '../../../../fixtures/key-slot.js';
import { TOPOLOGIES } from '../../../api/topologies.js';
import { RedisTestClusterError } from '../../../base/error.js';
import type { SlotRanges } from '../../../server/cluster/slots/slot-bitmap.js';
import {
  type ByteString,
  byteStringToBytes,
  bytesToByteString,
  toByteString,
} from '../../../server/resp/byte-string.js';
import { sha1 } from '../../../server/structures/sha.js';
import { clusterStateOf } from '../../components/nodes/cluster-state-of.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { Deployment } from '../../topologies/deployment.js';
import { BuiltInKeyReader } from './built-in-reader.js';
import { type KeyReader, type KeyTypeAndTtl, MAX_VALUE_BYTES, PAGE_SIZE, pageOffset } from './key-reader.js';
import { ServerKeyReader } from './server-reader.js';
import { toUiText, type UiText } from './ui-text.js';

export interface UiKey {
  /** Identifies the key in `viewKey()`, also if its name is binary or truncated. */
  readonly id: string;
  readonly name: UiText;
  /** Null if a real server refuses to tell the type and TTL, as it does while the cluster is down. */
  readonly type: string | null;
  readonly ttlMs: number | null;
  /** Null without cluster mode. */
  readonly slot: number | null;
  readonly master: string;
  /** Another master has taken over from this one, which does not know it yet. */
  readonly isStale: boolean;
}

/** A master that did not answer, or not in full. */
export interface UiUnansweredMaster {
  readonly master: string;
  /** `keys` if its keys are not listed, and `types` if they are listed without type and TTL. */
  readonly what: 'keys' | 'types';
  readonly reason: string;
  readonly slots: SlotRanges;
}

export interface UiKeyPage {
  /** The number of matching keys on the masters that answered. */
  readonly total: number;
  readonly offset: number;
  readonly keys: readonly UiKey[];
  readonly missing: readonly UiUnansweredMaster[];
  /** The databases in which a master has keys. */
  readonly databases: readonly number[];
}

export interface UiRow {
  readonly cells: readonly UiText[];
  /** The number of fields of a stream entry that were cut off. */
  readonly omitted?: number;
}

/** A value. A type that the web UI cannot show has only its `type` and `ttlMs`. */
export interface UiValue extends KeyTypeAndTtl {
  /** The bytes of a string or JSON document, or the elements of a collection. */
  readonly size?: number;
  readonly text?: UiText;
  readonly offset?: number;
  readonly rows?: readonly UiRow[];
}

interface Search {
  readonly pattern?: string;
  readonly slot?: number;
  readonly db?: number;
  readonly offset?: number;
}

type Failure = Pick<UiUnansweredMaster, 'what' | 'reason'>;

interface Match {
  readonly name: ByteString;
  readonly master: TestNode;
  readonly reader: KeyReader;
}

/** The number of bytes at which a key's name or an element is truncated. */
const LONGEST_CELL = 1024;
/** The ID of a stream entry, and 50 fields with their values. */
const MAX_CELLS = 101;

/** Lists one page of the matching keys of all masters, sorted by name. */
export async function searchKeys(
  cluster: Deployment,
  { pattern = '*', slot, db = 0, offset = 0 }: Search,
): Promise<UiKeyPage> {
  cluster.kit.assertRunning();
  cluster.kit.clockController.sync();
  const masters = cluster.nodes.filter(({ role }) => role === 'master');
  const readers: KeyReader[] = [];
  const failures = new Map<TestNode, Failure>();
  const noteMissing = (master: TestNode, what: Failure['what'], error: unknown): void => {
    if (!(error instanceof RedisTestClusterError)) throw error;
    failures.set(master, { what, reason: error.message });
  };
  const matchesOn = async (master: TestNode): Promise<Match[]> => {
    try {
      const reader = readerOf(cluster, master, db);
      readers.push(reader);
      return (await reader.names(toByteString(pattern), slot)).map((name) => ({ name, master, reader }));
    } catch (error) {
      noteMissing(master, 'keys', error);
      return [];
    }
  };
  const describe = async ({ name, master, reader }: Match): Promise<UiKey[]> => {
    const facts = await reader.facts(name).catch((error: unknown) => {
      noteMissing(master, 'types', error);
      return { type: null, ttlMs: null };
    });
    // The key has expired or was deleted since the scan.
    return facts === null ? [] : [{ ...placeOf(cluster, master, name), ...facts }];
  };
  try {
    const matches = (await Promise.all(masters.map(matchesOn))).flat();
    matches.sort(({ name }, other) => (name < other.name ? -1 : Number(name > other.name)));
    const first = pageOffset(offset, matches.length);
    const keys = await Promise.all(matches.slice(first, first + PAGE_SIZE).map(describe));
    return {
      total: matches.length,
      offset: first,
      keys: keys.flat(),
      missing: missingOf(cluster, failures, slot),
      databases: [...new Set(masters.flatMap(filledDatabasesOf))].sort((one, other) => one - other),
    };
  } finally {
    for (const reader of readers) reader.close();
  }
}

/**
 * Reads one page of a value.
 * @returns null if the node has no such key.
 */
export async function viewKey(
  cluster: Deployment,
  {
    on,
    id,
    db = 0,
    offset = 0,
  }: { readonly on: TestNode; readonly id: string } & Pick<Search, 'db' | 'offset'>,
): Promise<UiValue | null> {
  cluster.kit.assertRunning();
  cluster.kit.clockController.sync();
  const reader = readerOf(cluster, on, db);
  try {
    const name = await nameOf(reader, id);
    const facts = name === undefined ? null : await reader.facts(name);
    if (name === undefined || facts === null) return null;
    const part = await reader.part(name, facts.type, offset);
    if (part === null) return facts;
    const { size } = part;
    if ('text' in part) return { ...facts, size, text: toUiText(part.text, MAX_VALUE_BYTES, size) };
    return { ...facts, size, offset: pageOffset(offset, size), rows: part.rows.map(shownRow) };
  } finally {
    reader.close();
  }
}

function readerOf({ kit }: Deployment, node: TestNode, db: number): KeyReader {
  if (node.state !== 'running')
    throw new RedisTestClusterError(
      node.isRunning ? 'COMMAND_FAILED' : 'STOPPED',
      `${node.name} is ${node.state}`,
    );
  const { builtIn } = node.backendNode;
  return builtIn === null
    ? new ServerKeyReader(node, kit.clockController, db)
    : new BuiltInKeyReader(builtIn.node, db);
}

function filledDatabasesOf({ isRunning, backendNode }: TestNode): readonly number[] {
  if (!isRunning) return [];
  const databases = backendNode.builtIn?.node.keyspace.databases;
  return (
    databases?.flatMap(({ index, size }) => (size > 0 ? index : [])) ?? backendNode.filledDatabases ?? []
  );
}

/** The masters whose failure makes a search incomplete. One that a replica has replaced is not among them. */
function missingOf(
  cluster: Deployment,
  failures: ReadonlyMap<TestNode, Failure>,
  slot?: number,
): UiUnansweredMaster[] {
  const { nodes, topology } = cluster.kit;
  const { hasClusterMode } = TOPOLOGIES[topology.kind];
  return cluster.nodes.flatMap((node) => {
    const failure = failures.get(node);
    if (failure === undefined) return [];
    const slots = nodes.isReplaced(node) ? null : slotsWithin(node.slots, slot);
    const hasKeys = slots !== null && (slots.length > 0 || !hasClusterMode);
    return hasKeys || failure.what === 'types' ? { master: node.name, ...failure, slots: slots ?? [] } : [];
  });
}

/** Narrows a master's slots to the one that is searched, if the search names one. */
function slotsWithin(ranges: SlotRanges, slot: number | undefined): SlotRanges {
  if (slot === undefined) return ranges;
  return ranges.some(([first, last]) => first <= slot && slot <= last) ? [[slot, slot]] : [];
}

/** The master that serves a slot. Without cluster mode, that is the primary. */
function ownerOf({ kit }: Deployment, slot: number): TestNode | null {
  try {
    return kit.nodes.nodeForSlot(slot);
  } catch {
    return null;
  }
}

function placeOf(cluster: Deployment, master: TestNode, name: ByteString): Omit<UiKey, keyof KeyTypeAndTtl> {
  const slot = hashSlotOfBytes(name);
  const state = clusterStateOf(master);
  return {
    id: idOf(name),
    name: toUiText(name, LONGEST_CELL),
    slot: state === null ? null : slot,
    master: master.name,
    isStale: (ownerOf(cluster, slot) ?? master) !== master && state?.slots.importingFrom.has(slot) !== true,
  };
}

/** The name in base64. A long name is truncated, and its hash follows after a dot. */
function idOf(name: ByteString): string {
  const start = byteStringToBytes(name.slice(0, LONGEST_CELL)).toString('base64');
  if (name.length <= LONGEST_CELL) return start;
  return `${start}.${Buffer.from(sha1(byteStringToBytes(name))).toString('hex')}`;
}

async function nameOf(reader: KeyReader, id: string): Promise<ByteString | undefined> {
  const [base64 = '', hash] = id.split('.');
  const start = bytesToByteString(Buffer.from(base64, 'base64'));
  if (hash === undefined) return start;
  const candidates = await reader.names(`${start.replace(/[*?[\\]/g, '\\$&')}*`);
  return candidates.find((name) => idOf(name) === id);
}

function shownRow(row: readonly ByteString[]): UiRow {
  const cells = row.slice(0, MAX_CELLS).map((cell) => toUiText(cell, LONGEST_CELL));
  return row.length > MAX_CELLS ? { cells, omitted: (row.length - MAX_CELLS) / 2 } : { cells };
}

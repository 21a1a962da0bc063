/**
 * Tells a failed test that the reset has deleted what setData() stored in `beforeAll`. It watches built-in
 * nodes only.
 */
import { bytesOfText, type StringOrBytes, textOfBytes, toPropertyName } from '../api/data/text.js';
import { describeValue } from '../base/arguments.js';
import { abbreviateList } from '../base/words.js';
import type { Kit } from '../kit/components/kit.js';
import type { RunningTest } from '../runners/running-test.js';
import type { Node } from '../server/node/node.js';
import type { ByteString } from '../server/resp/byte-string.js';

/** The names of keys, by the index of their database. */
type Keys = Map<number, Set<ByteString>>;

export class DeletedDataHint {
  readonly #kit: Kit;
  /** What `beforeAll` hooks have stored since the last test. */
  #stored: Keys = new Map();
  /** What the hooks of the latest test's blocks have stored, with the start of their tests' names. */
  #blocks: { readonly start: string; readonly file: string | undefined; readonly keys: Keys }[] = [];

  constructor(kit: Kit) {
    this.#kit = kit;
  }

  beginFile(): void {
    this.#stored = new Map();
    this.#blocks = [];
  }

  add(dbIndex: number, entries: readonly { readonly key: StringOrBytes }[]): void {
    const names = this.#stored.get(dbIndex) ?? new Set();
    for (const { key } of entries) names.add(bytesOfText(key));
    this.#stored.set(dbIndex, names);
  }

  /** Forgets the keys that the hooks have deleted again, because the reset is not to blame for those. */
  beforeReset(): void {
    const nodes = this.#nodes;
    for (const [dbIndex, names] of this.#stored)
      for (const name of names) if (!isStored(nodes, dbIndex, name)) names.delete(name);
  }

  /** Call it when the nodes have been reset for the test, before its `beforeEach` hooks. */
  afterReset(test: RunningTest): void {
    const { name, sharedFile } = test;
    if (this.#stored.size > 0)
      this.#blocks.push({ start: blockOf(test), file: sharedFile, keys: this.#stored });
    this.#stored = new Map();
    if (this.#blocks.length === 0) return;
    const nodes = this.#nodes;
    // Keys that are there after a reset belong to a rollback or a snapshot, which brings them back each time.
    this.#blocks = this.#blocks.filter(
      ({ start, file, keys }) => file === sharedFile && name.startsWith(start) && !hasAny(nodes, keys),
    );
    const lost = new Set(this.#blocks.map(({ keys }) => keys));
    if (lost.size === 0 || !test.willEnd) return;
    // The keys may be stored again, and then expire or be deleted before the test fails.
    const onKeyAdded = (dbIndex: number, key: ByteString): void => {
      for (const keys of lost) if (keys.get(dbIndex)?.has(key)) lost.delete(keys);
    };
    for (const node of nodes) node.onKeyAdded = onKeyAdded;
    test.onEnd(() => {
      for (const node of nodes) if (node.onKeyAdded === onKeyAdded) node.onKeyAdded = null;
    });
    // A node that has started during the test was not watched.
    test.noteOnFailure(() => (this.#nodes.every((node) => nodes.includes(node)) ? noteOn(lost) : ''));
  }

  get #nodes(): Node[] {
    return this.#kit.members.flatMap(({ backendNode: { builtIn } }) =>
      builtIn?.isRunning ? builtIn.node : [],
    );
  }
}

/**
 * How the names of the tests in the same describe block begin. Mocha's names do not show their blocks, so
 * there only this test is known to follow the hook.
 */
function blockOf({ name, sharedFile }: RunningTest): string {
  return /^.* > /s.exec(name)?.[0] ?? (sharedFile === undefined ? '' : name);
}

function isStored(nodes: readonly Node[], dbIndex: number, name: ByteString): boolean {
  return nodes.some(({ keyspace }) => keyspace.databases[dbIndex]?.isStored(name));
}

function hasAny(nodes: readonly Node[], keys: Keys): boolean {
  if (nodes.every(({ keyspace }) => keyspace.totalKeys === 0)) return false;
  for (const [dbIndex, names] of keys)
    for (const name of names) if (isStored(nodes, dbIndex, name)) return true;
  return false;
}

function noteOn(lost: ReadonlySet<Keys>): string {
  const names = [...lost].flatMap((keys) => [...keys.values()]).flatMap((ofDatabase) => [...ofDatabase]);
  if (names.length === 0) return '';
  const named = abbreviateList(names.map((name) => describeValue(toPropertyName(textOfBytes(name)))));
  return `redis-test-cluster: the reset between tests has deleted what setData() stored in beforeAll: ${named}. If this test needs that data, store it in beforeEach, or set betweenTests: 'rollback'.`;
}

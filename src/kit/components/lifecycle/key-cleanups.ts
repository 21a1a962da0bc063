/**
 * Recognises a cleanup that searches with KEYS or SCAN, and deletes every key that it finds. On the saved
 * data, that cleanup would also have found the keys that the last test has deleted.
 */
import type { QueuedCommand } from '../../../server/commands/session.js';
import { typeNameOf } from '../../../server/keyspace/values/stored-value.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { globMatches } from '../../../server/structures/glob.js';
import type { DeploymentState } from '../deployment-state.js';
import type { TestNode } from '../nodes/test-node.js';
import { type HookReplayStep, replayTargetOf } from './hook-commands.js';

interface Filter {
  readonly dbIndex: number;
  readonly pattern: ByteString;
  readonly type?: string | undefined;
}

interface Search extends Filter {
  /** The masters on which the hook has run this KEYS or SCAN search. */
  readonly nodes: Set<TestNode>;
  /** The keys that the hook's KEYS or SCAN has matched. */
  readonly found: Set<ByteString>;
  /** The keys that the hook's KEYS or SCAN has matched, and that the hook has not deleted. */
  readonly left: Set<ByteString>;
}

export class KeyCleanupDetector {
  readonly #kit: DeploymentState;
  /** The KEYS and SCAN searches of the hook that is being recorded, by database, pattern and type. */
  readonly #searches = new Map<string, Search>();

  constructor(kit: DeploymentState) {
    this.#kit = kit;
  }

  /**
   * Tracks a hook's KEYS, SCAN, DEL and UNLINK commands.
   * @returns for the start of a search, a step that deletes the other matches in the saved data, provided
   * that the hook has deleted all that it found.
   */
  onCommand(node: TestNode, dbIndex: number, call: QueuedCommand): HookReplayStep | null {
    if (/^(del|unlink)$/.test(call.command.fullName))
      for (const search of this.#searches.values())
        if (search.dbIndex === dbIndex) for (const key of call.argv.slice(1)) search.left.delete(key);
    const filter = filterOf(dbIndex, call);
    if (filter === null) return null;
    const id = JSON.stringify(filter);
    const search = this.#searches.get(id) ?? {
      ...filter,
      nodes: new Set(),
      found: new Set(),
      left: new Set(),
    };
    this.#searches.set(id, search);
    const master = node.master ?? node;
    // Ignore a repeated KEYS or SCAN on this master, because it may match keys that the hook has stored after
    // deleting the first matches.
    if (search.nodes.has(master) && search.found.size > 0) return null;
    search.nodes.add(master);
    for (const key of keysOf(node, filter)) {
      search.found.add(key);
      search.left.add(key);
    }
    const place = { node: master, wasOnMaster: true, dbIndex };
    return () => {
      const target = replayTargetOf(this.#kit, { ...place, ...call });
      const command = target?.process.node.commands.original.get('del');
      if (!target || !command || search.found.size === 0 || search.left.size > 0) return [];
      const missed = keysOf(target, filter).filter((key) => !search.found.has(key));
      return missed.map((key) => ({ ...place, command, argv: ['DEL', key] }));
    };
  }
}

/** Returns the database, pattern and type of a KEYS command or the first page of a SCAN; otherwise null. */
function filterOf(dbIndex: number, { command, argv }: QueuedCommand): Filter | null {
  if (command.fullName === 'keys') return { dbIndex, pattern: argv[1] ?? '' };
  if (command.fullName !== 'scan' || argv[1] !== '0') return null;
  const option = (name: string): ByteString | undefined =>
    argv.findLast((_word, index) => index % 2 === 1 && argv[index - 1]?.toLowerCase() === name);
  return { dbIndex, pattern: option('match') ?? '*', type: option('type')?.toLowerCase() };
}

function keysOf({ process }: TestNode, { dbIndex, pattern, type }: Filter): ByteString[] {
  const database = process.node.keyspace.database(dbIndex);
  return [...database.keys()].filter((key) => {
    if (!globMatches(pattern, key) || database.isExpired(key)) return false;
    return type === undefined || typeNameOf(database.peekStored(key)!).toLowerCase() === type;
  });
}

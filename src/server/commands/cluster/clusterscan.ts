/**
 * CLUSTERSCAN: SCAN over the whole cluster (Valkey 9.1). A cursor is `<fingerprint>-{<hash tag>}-<place>`. The tag routes it
 * to the slot's node, which ignores the place if the fingerprint is not its own. https://valkey.io/commands/clusterscan/
 */

import { hashSlotOfBytes } from '../../../../fixtures/key-slot.js';
import { hashTagForSlot } from '../../../../fixtures/keys.js';
import { SLOT_COUNT } from '../../cluster/constants.js';
import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import { slotOfPattern } from '../../keyspace/pattern-slot.js';
import type { ByteString } from '../../resp/byte-string.js';
import {
  CURSOR_OF_OTHER_SLOT,
  INVALID_CLUSTER_CURSOR,
  SLOT_GIVEN_TWICE,
  SYNTAX_ERROR,
} from '../../resp/errors/index.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import { scanHash } from '../../structures/scan-index.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { keysThatMatch } from '../generic/scan.js';
import { parseScanOptions } from '../generic/scan-arguments.js';
import { keyScanOrder, scanPageSize } from '../hash-table-order.js';
import { keywordAt } from '../keywords.js';
import { isError, requiringClusterMode, slotOrError } from './subcommand.js';

const FINGERPRINT_LENGTH = 6;
const FIRST_DIGIT = '0'.charCodeAt(0);
/** A cursor's last number holds the slot in its low bits, and the position within the slot above them. */
const SLOT_BITS = 14;
const CURSOR = /^([^-]*)-([^-]*)-([0-9]{1,20})$/;

function runClusterScan(
  cluster: ClusterStateMachine,
  argv: readonly ByteString[],
  context: CommandContext,
): Reply {
  const asked = takeSlotOption(argv);
  if (isError(asked)) return asked;
  const options = parseScanOptions(asked.rest, 2, 'scan', context.node.version);
  if (options instanceof ErrorReply) return options;
  const matched = options.pattern === null ? null : slotOfPattern(options.pattern);
  // Nothing can match if MATCH and SLOT select different slots.
  const isVoid = asked.slot !== null && matched !== null && asked.slot !== matched;
  const only = asked.slot ?? matched;

  if (argv[1] === '0') return [isVoid ? '0' : beginningOf(only ?? 0), []];
  const cursor = CURSOR.exec(argv[1]!);
  if (cursor === null) return INVALID_CLUSTER_CURSOR;
  const slot = hashSlotOfBytes(cursor[2]!);
  if (asked.slot !== null && slot !== asked.slot) return CURSOR_OF_OTHER_SLOT;
  if (matched !== null && slot !== matched)
    return [!isVoid && matched > slot ? beginningOf(matched) : '0', []];

  const fingerprint = fingerprintOf(context);
  const position = cursor[1] === fingerprint ? Math.floor(Number(cursor[3]) / 2 ** SLOT_BITS) : 0;
  const last = only ?? lastOfRun(cluster, slot);
  const step = context.db.scanSlots(
    { slot, position },
    last,
    scanPageSize(context, slot + position, options.count),
    keyScanOrder(context),
  );
  const found = keysThatMatch(context, step.keys, options);
  if (step.next !== null) {
    const place = step.next.position * 2 ** SLOT_BITS + step.next.slot;
    return [`${fingerprint}-{${hashTagForSlot(step.next.slot)}}-${place}`, found];
  }
  return [only === null && last + 1 < SLOT_COUNT ? beginningOf(last + 1) : '0', found];
}

/** Extracts the SLOT option, which SCAN's parser does not know. */
function takeSlotOption(
  argv: readonly ByteString[],
): { readonly slot: number | null; readonly rest: readonly ByteString[] } | ErrorReply {
  const rest = argv.slice(0, 2);
  let slot: number | null = null;
  for (let index = 2; index < argv.length; index += 2) {
    const value = argv[index + 1];
    if (keywordAt(argv, index) !== 'slot') {
      rest.push(...argv.slice(index, index + 2));
      continue;
    }
    if (value === undefined) return SYNTAX_ERROR;
    if (slot !== null) return SLOT_GIVEN_TWICE;
    const parsed = slotOrError(value);
    if (isError(parsed)) return parsed;
    slot = parsed;
  }
  return { slot, rest };
}

function beginningOf(slot: number): ByteString {
  return `0-{${hashTagForSlot(slot)}}-0`;
}

/** The last slot of the contiguous range that contains `slot` and has one owner. */
function lastOfRun({ state }: ClusterStateMachine, slot: number): number {
  return state.slots.endOfRun(slot, SLOT_COUNT - 1);
}

/** The cursor's fingerprint: 32 bits derived from `hash-seed`, or else from the run id, as six base-64 characters. */
function fingerprintOf({ node }: CommandContext): string {
  const hashSeed = node.config.values['hash-seed'];
  let bits = (hashSeed ? scanHash(hashSeed) : Number.parseInt(node.runId.slice(0, 8), 16)) || 1;
  let text = '';
  for (let digit = 0; digit < FINGERPRINT_LENGTH; digit++) {
    text = String.fromCharCode(FIRST_DIGIT + (bits % 64)) + text;
    bits = Math.floor(bits / 64);
  }
  return text;
}

export const clusterScanCommand = {
  name: 'clusterscan',
  summary: 'Lists the keys of the cluster with a cursor, slot after slot.',
  since: { valkey: '9.1.0' },
  group: 'cluster',
  complexity: 'O(N) where N is the number of elements returned.',
  arity: -2,
  flags: ['readonly'],
  aclCategories: ['keyspace'],
  keySpecs: [{ flags: ['not_key'], beginSearch: { index: 1 }, findKeys: { lastKey: 0, step: 1, limit: 0 } }],
  tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'],
  run: requiringClusterMode(runClusterScan),
} as const satisfies Command;

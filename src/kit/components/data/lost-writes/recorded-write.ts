/** The record of a client's write, which is kept to detect whether the write gets lost. */

import { hashSlotOfBytes } from '../../../../../fixtures/key-slot.js';
import type { KnownCommand } from '../../../../server/commands/known-command.js';
import type { Session } from '../../../../server/commands/session.js';
import type { Node } from '../../../../server/node/node.js';
import { type ByteString, detachedCopy } from '../../../../server/resp/byte-string.js';
import type { Reply } from '../../../../server/resp/reply.js';
import type { TestNode } from '../../nodes/test-node.js';
import type { WriteId } from './write-set.js';

/**
 * The length at which recorded values are truncated: a hundred thousand writes of a megabyte each would not
 * fit into memory.
 */
const KEPT_LENGTH = 256;
const POPS: ReadonlySet<string> = new Set(['lpop', 'rpop', 'blpop', 'brpop', 'lmpop', 'blmpop', 'spop']);
/** The most elements recorded for one pop, to save memory. For a larger pop, the whole key is compared. */
const MAX_POPPED = 16;

/** A command that changed data, sent by a client or called by a script. */
export interface WriteStep {
  readonly command: KnownCommand;
  readonly argv: readonly ByteString[];
  readonly db: number;
  /** Whether the command wrote a key that did not exist. */
  readonly created: boolean;
  /** The strings in the reply, if the command is a client's pop, such as LPOP. */
  readonly popped?: readonly ByteString[] | undefined;
}

export interface ScriptStep extends WriteStep {
  /** The strings in the command's reply, such as the elements that it popped. */
  readonly taken: readonly ByteString[];
}

export interface RecordedWrite extends WriteStep, WriteId {
  readonly node: TestNode;
  readonly session: Session;
  readonly atMs: number;
  /**
   * Where the write's reply begins in the session's output; infinite if the client gets none, or an error.
   */
  readonly replyAt: number;
  /** The writes of a script; null for other commands, and for a script with too many. */
  readonly steps: readonly ScriptStep[] | null;
}

/** Returns the arguments to record for a command that has just run, with long values truncated. */
export function argumentsToRecord(
  run: Node,
  session: Session,
  command: KnownCommand,
  argv: readonly ByteString[],
): readonly ByteString[] {
  const kept = command.fullName === 'migrate' ? withMovedKeysOnly(run, session, command, argv) : argv;
  return kept.some(isTooLongToRecord) ? shortened(command, kept) : kept;
}

/** Returns the hash slot of a write, or -1 if it has no keys. */
export function slotOfWrite({ command, argv }: WriteStep): number {
  const positions = [...command.keyPositions(argv)];
  // The keys that MIGRATE did not move are blank.
  const position = positions.find((one) => argv[one] !== '') ?? positions[0];
  return position === undefined ? -1 : hashSlotOfBytes(argv[position] as ByteString);
}

export function valuesInReply(reply: Reply): readonly ByteString[] {
  if (typeof reply === 'string') return [isTooLongToRecord(reply) ? beginningOf(reply) : reply];
  return Array.isArray(reply) ? reply.flatMap(valuesInReply) : [];
}

export function poppedValuesOf(command: KnownCommand, reply: Reply): readonly ByteString[] | undefined {
  if (!POPS.has(command.fullName)) return undefined;
  const taken = valuesInReply(reply);
  return taken.length > 0 && taken.length <= MAX_POPPED ? taken : undefined;
}

/** Whether an argument is too long to record whole. This stays true after it has been truncated. */
export function isTooLongToRecord(argument: ByteString): boolean {
  return argument.length > KEPT_LENGTH;
}

/** Blanks the keys that the target of MIGRATE refused. */
function withMovedKeysOnly(
  run: Node,
  { dbIndex }: Session,
  command: KnownCommand,
  argv: readonly ByteString[],
): ByteString[] {
  const keys = new Set(command.keyPositions(argv));
  const database = run.keyspace.database(dbIndex);
  return argv.map((argument, position) =>
    keys.has(position) && database.isStored(argument) ? '' : argument,
  );
}

function shortened(command: KnownCommand, argv: readonly ByteString[]): readonly ByteString[] {
  const keys = new Set(command.keyPositions(argv));
  return argv.map((argument, position) =>
    isTooLongToRecord(argument) && !keys.has(position) ? beginningOf(argument) : argument,
  );
}

function beginningOf(value: ByteString): ByteString {
  return `${detachedCopy(value.slice(0, KEPT_LENGTH))}...`;
}

/** One command of a client, as a test sees it. */

import { hashSlotOfBytes } from '../../../../fixtures/key-slot.js';
import { redactArguments } from '../../../base/secrets.js';
import type { KnownCommand } from '../../../server/commands/known-command.js';
import type { Session } from '../../../server/commands/session.js';
import { type ByteString, fromByteString } from '../../../server/resp/byte-string.js';
import type { TestNode } from '../nodes/test-node.js';
import type { CommandCall } from '../types.js';

/** Converts a name such as `cluster|slots` to the form that users write: `CLUSTER SLOTS`. */
export function displayCommandName(fullName: string): string {
  return fullName.replace('|', ' ').toUpperCase();
}

export function commandNameOfCall(command: KnownCommand | undefined, argv: readonly ByteString[]): string {
  return displayCommandName(command?.fullName ?? fromByteString(redactArguments(argv.slice(0, 1))[0] ?? ''));
}

export function toCommandCall(
  node: TestNode,
  session: Session,
  command: KnownCommand | undefined,
  argv: readonly ByteString[],
  atMs: number,
): CommandCall {
  const positions = command?.acceptsArgumentCount(argv.length) === true ? command.keyPositions(argv) : [];
  const [first] = positions;
  return {
    atMs,
    node,
    command: commandNameOfCall(command, argv),
    args: argumentsOf(command, argv),
    keys: positions.map((position) => fromByteString(argv[position] as ByteString)),
    slot: first === undefined ? null : hashSlotOfBytes(argv[first] as ByteString),
    client: { id: session.id, name: fromByteString(session.name), address: session.address },
  };
}

/** The arguments without passwords, for logs and reports. */
export function redactedArguments(call: {
  readonly command: KnownCommand | undefined;
  readonly argv: readonly ByteString[];
}): string[] {
  return argumentsOf(call.command, redactArguments(call.argv, call.command?.fullName.split('|')[0]));
}

function argumentsOf(command: KnownCommand | undefined, argv: readonly ByteString[]): string[] {
  return argv.slice(command?.fullName.includes('|') ? 2 : 1).map(fromByteString);
}

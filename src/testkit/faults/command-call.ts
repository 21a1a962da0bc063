/** One command of a client, as a test sees it. */

import { hashSlotOfBytes } from '../../../fixtures/key-slot.js';
import { redactArguments } from '../../base/secrets.js';
import type { KnownCommand } from '../../commands/known-command.js';
import type { Session } from '../../commands/session.js';
import type { ByteString } from '../../resp/byte-string.js';
import { fromByteString } from '../../resp/byte-string.js';
import type { TestNode } from '../nodes/test-node.js';
import type { CommandCall } from '../types.js';

/** The name of a command as users write it: `CLUSTER SLOTS`. */
export function commandName(command: KnownCommand | undefined, argv: readonly ByteString[]): string {
  return (command?.fullName ?? fromByteString(argv[0] ?? '')).replace('|', ' ').toUpperCase();
}

export function callOf(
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
    command: commandName(command, argv),
    args: argv.slice(command?.fullName.includes('|') === true ? 2 : 1).map(fromByteString),
    keys: positions.map((position) => fromByteString(argv[position] as ByteString)),
    slot: first === undefined ? null : hashSlotOfBytes(argv[first] as ByteString),
    client: { id: session.id, name: fromByteString(session.name), address: session.address },
  };
}

/** What follows the command, as it may be written down: without passwords. */
export function shownArguments({
  command,
  argv,
}: {
  readonly command: KnownCommand | undefined;
  readonly argv: readonly ByteString[];
}): readonly string[] {
  const shown = redactArguments(argv, command?.fullName.split('|')[0]);
  return shown.slice(command?.fullName.includes('|') === true ? 2 : 1).map(fromByteString);
}

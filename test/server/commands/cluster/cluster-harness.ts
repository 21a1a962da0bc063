// Runs cluster commands on a state machine with fakes around it, without a node: container, arity and handler, as dispatch does.

import { ClusterStateMachine } from '../../../../src/server/cluster/state-machine.js';
import { clusterCommands } from '../../../../src/server/commands/cluster/index.js';
import type { CommandContext } from '../../../../src/server/commands/context.js';
import type { Session } from '../../../../src/server/commands/session.js';
import { CommandTable } from '../../../../src/server/commands/table.js';
import type { RedisVersion } from '../../../../src/server/releases/releases.js';
import { unknownSubcommand, wrongArity } from '../../../../src/server/resp/errors/index.js';
import type { Reply } from '../../../../src/server/resp/reply.js';
import { encodeReply } from '../../../../src/server/resp/reply-encoder.js';
import { FakeHost } from '../../cluster/fake-host.js';

export class ClusterHarness {
  readonly host = new FakeHost();
  readonly machine = new ClusterStateMachine(this.host, null);
  readonly session = { readonlyMode: false, asking: false, address: '127.0.0.1:40000' } as Pick<
    Session,
    'readonlyMode' | 'asking' | 'address'
  >;
  readonly table: CommandTable;
  readonly #version: RedisVersion;
  clusterEnabled = true;

  constructor(version: RedisVersion = '7.2') {
    this.#version = version;
    this.table = new CommandTable(version, [clusterCommands]);
    this.host.saved = [];
  }

  get state() {
    return this.machine.state;
  }

  get me(): string {
    return this.state.myself.id;
  }

  call(...argv: readonly string[]): Reply {
    const command = this.table.resolve(argv);
    if (command === undefined) return unknownSubcommand(argv[0]!, argv[1]!);
    if (!command.acceptsArgumentCount(argv.length) || command.declaration.run === undefined) {
      return wrongArity(command.fullName);
    }
    const cluster = this.clusterEnabled ? this.machine : null;
    const { keys } = this.host;
    const context = {
      node: { cluster, version: this.#version },
      session: this.session,
      preventPropagation: () => undefined,
      db: {
        countInSlot: (slot: number) => keys.countKeysInSlot(slot),
        keysInSlot: (slot: number, count: number) => keys.keysInSlot(slot, count),
      },
    };
    return command.declaration.run(context as unknown as CommandContext, argv);
  }

  /** CLUSTER with these arguments, separated by spaces; the reply in RESP2 with spaces for line ends. */
  cluster(line: string): string {
    return encodeReply(this.call('CLUSTER', ...line.split(' ')), 2)
      .replaceAll('\r\n', ' ')
      .trim();
  }
}

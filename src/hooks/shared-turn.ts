/**
 * The turn that a process has with a shared cluster. Test files that run in one process (mocha, node --test without
 * isolation) register their hooks together: all of them begin before the first test. They have one turn between them, for
 * their tests run one after the other anyway.
 */
import { ADDRESS_VARIABLE, type RemoteCluster, type RemoteServer } from '../index.js';

export type Remote = RemoteCluster | RemoteServer;
export type Connect<Handle extends Remote> = (address: string | undefined) => Promise<Handle>;

interface Turn {
  readonly cluster: Promise<Remote>;
  /** Files that have begun and not ended. */
  users: number;
}

/** By address; where both builds of this library find it. */
const PLACE = Symbol.for('redis-test-cluster.turns');
const shared = globalThis as { [PLACE]?: Map<string, Turn> };

/** @returns the cluster, when it is this process's turn, and what ends the turn of this file. */
export async function takeTurn<Handle extends Remote>(
  connect: Connect<Handle>,
  given: string | undefined,
  kind: 'exclusive' | 'shared',
): Promise<{ readonly cluster: Handle; end(): Promise<void> }> {
  shared[PLACE] ??= new Map();
  const turns = shared[PLACE];
  const name = `${kind} ${given ?? process.env[ADDRESS_VARIABLE] ?? ''}`;
  const turn = turns.get(name) ?? { cluster: begin(connect(given), kind), users: 0 };
  turns.set(name, turn);
  turn.users++;
  const end = async (): Promise<void> => {
    if (--turn.users > 0) return;
    turns.delete(name);
    await (await turn.cluster).close();
  };
  try {
    return { cluster: (await turn.cluster) as Handle, end };
  } catch (error) {
    turns.delete(name);
    throw error;
  }
}

async function begin(connecting: Promise<Remote>, kind: 'exclusive' | 'shared'): Promise<Remote> {
  const cluster = await connecting;
  await (kind === 'exclusive' ? cluster.exclusive() : cluster.sharing());
  return cluster;
}

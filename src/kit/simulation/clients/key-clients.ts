/**
 * Clients that read and write keys of their own, and the checks of their replies: invariants S9, S10, S13,
 * S14 and S17 to S20.
 */
import { slotForKey } from '../../../../fixtures/keys.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { SimulationContext } from '../context.js';
import { hasKey, nodeTimeMs, requireClusterState, servesSlot } from '../invariants/invariant.js';
import { oneChanceIn } from '../pick.js';
import type { PipelineResponse } from './routing-client.js';
import { formatWireReply, WireErrorReply } from './wire-reply.js';

/** One write in this many is retried until it is accepted. */
const RETRIED_ONCE_IN = 3;
/** One write in this many is followed by WAIT. */
const CONFIRMED_ONCE_IN = 6;
const WAIT_MS = '200';

/** Writes a new key. The ECHO shows that replies come in the order of requests. */
export function writeKey(run: SimulationContext, key: string): void {
  const isConfirmed = oneChanceIn(CONFIRMED_ONCE_IN, run.random);
  run.router.start({
    commands: [setOf(key), ['ECHO', key]],
    keys: [key],
    isRetried: oneChanceIn(RETRIED_ONCE_IN, run.random),
    onResponse: (response) => {
      const { node, replies } = response;
      if (replies[0] === 'OK' && replies[1] === key) acknowledge(run, node, key);
      else
        run.report(
          'S20',
          `${node.name} answered SET and ECHO ${key} with ${replies.map(formatWireReply).join(', ')}`,
        );
      if (isConfirmed) confirm(run, key, response);
    },
  });
}

/** Writes new keys of one slot in a transaction: one node has all of them at once, or none. */
export function writeInTransaction(run: SimulationContext, keys: readonly string[]): void {
  run.router.start({
    commands: [['MULTI'], ...keys.map(setOf), ['EXEC']],
    keys,
    isRetried: true,
    onRejected: (response) => checkNotWritten(run, keys, response),
    onResponse: (response) => {
      const { node, replies } = response;
      const last = replies.at(-1);
      if (!Array.isArray(last) || last.length !== keys.length || last.some((reply) => reply !== 'OK')) {
        checkNotWritten(run, keys, response);
        return;
      }
      for (const key of keys) {
        acknowledge(run, node, key);
        if (!hasKey(node, key)) run.report('S19', `${node.name} executed a transaction and has no ${key}`);
      }
    },
  });
}

/** Writes new keys of two slots in one command or transaction, which must be refused. */
export function writeAcrossSlots(
  run: SimulationContext,
  one: string,
  other: string,
  inTransaction: boolean,
): void {
  if (slotForKey(one) === slotForKey(other)) return;
  const keys = [one, other];
  run.router.start({
    commands: inTransaction
      ? [['MULTI'], ['SET', one, ''], ['SET', other, ''], ['EXEC']]
      : [['MSET', one, '', other, '']],
    keys,
    onRejected: (response) => checkNotWritten(run, keys, response),
    onResponse: (response) => {
      const last = response.replies.at(-1);
      if (last instanceof WireErrorReply) checkNotWritten(run, keys, response);
      else
        run.report(
          'S19',
          `${response.node.name} answered ${formatWireReply(last)} for ${one} and ${other} of different slots`,
        );
    },
  });
}

/**
 * Reads a key, and checks that the node was allowed to serve it.
 * @param fromReplicas whether the client sends READONLY first.
 */
export function readAndCheckKey(
  { router, report }: SimulationContext,
  key: string,
  fromReplicas: boolean,
): void {
  const onResponse = ({ node, replies: [, value] }: PipelineResponse): void => {
    if (value !== null && value !== valueFor(key)) {
      report('S20', `${node.name} answered GET ${key} with ${formatWireReply(value)}`);
      return;
    }
    const { myself, slots, ok } = requireClusterState(node);
    const slot = slotForKey(key);
    if (!ok) report('S9', `${node.name} served ${key} while the cluster was down`);
    if (myself.isMaster) {
      if (!servesSlot(node, slot)) report('S17', `${node.name} served ${key} of a foreign slot`);
    } else if (!fromReplicas) {
      report('S18', `the replica ${node.name} served ${key} to a client that had not sent READONLY`);
    } else if (myself.replicaOf === null || slots.ownerOf(slot) !== myself.replicaOf) {
      report('S18', `the replica ${node.name} served ${key}, whose slot is not its master's`);
    }
  };
  router.start({
    commands: [[fromReplicas ? 'READONLY' : 'READWRITE'], ['GET', key]],
    keys: [key],
    onResponse,
  });
}

/**
 * Records an acknowledged write and checks its node. Only a master that serves the slot, in a cluster that is
 * ok, may accept a write.
 */
function acknowledge({ report, monitor }: SimulationContext, node: TestNode, key: string): void {
  const { myself, ok, manualFailover } = requireClusterState(node);
  if (!myself.isMaster) report('S18', `the replica ${node.name} accepted ${key}`);
  if (!servesSlot(node, slotForKey(key))) report('S17', `${node.name} accepted ${key} of a foreign slot`);
  if (!ok) report('S9', `${node.name} accepted ${key} while the cluster was down`);
  // Check the deadline too: after a clock jump, a manual failover can have timed out before the node notices.
  if (manualFailover.replica !== null && manualFailover.endMs >= nodeTimeMs(node))
    report('S14', `${node.name} accepted ${key} while it hands over to its replica`);
  monitor.availability.onWrite(node, key);
  monitor.acknowledgedWrites.acknowledge(key, node);
}

/**
 * Checks invariant S13: as many replicas have the write as WAIT reports. WAIT refers to the last write of its
 * connection.
 */
function confirm(
  { cluster, router, monitor, report }: SimulationContext,
  key: string,
  { node, connection }: PipelineResponse,
): void {
  const check = (offset: number, count: number): void => {
    const confirming = node.process.node.replication.replicas
      .filter(({ ackOffset, state }) => state === 'online' && ackOffset >= offset)
      .map(({ ip, listeningPort }) => cluster.node(`${ip}:${listeningPort}`));
    if (confirming.length < count)
      report(
        'S13',
        `${node.name} counts ${count} replicas that have ${key}, and ${confirming.length} acknowledged it`,
      );
    const having = confirming.filter((replica) => hasKey(replica, key));
    monitor.acknowledgedWrites.confirm(key, having);
  };
  router.reserve(connection);
  router.defer(() => {
    if (!connection.isIdle || !node.isRunning) return;
    const offset = connection.session.lastWriteOffset;
    connection.send([['WAIT', '1', WAIT_MS]], (reply) => {
      if (typeof reply === 'number' && reply > 0) check(offset, reply);
      router.defer(() => connection.close());
    });
  });
}

/** Checks invariant S19: a request that failed has written nothing. */
function checkNotWritten(
  { report }: SimulationContext,
  keys: readonly string[],
  { node, replies, isFirst }: PipelineResponse,
): void {
  const stored = keys.filter((key) => hasKey(node, key));
  if (isFirst && stored.length > 0)
    report('S19', `${node.name} answered ${formatWireReply(replies.at(-1))} and wrote ${stored.join(' ')}`);
}

function setOf(key: string): string[] {
  return ['SET', key, valueFor(key)];
}

function valueFor(key: string): string {
  return `value of ${key}`;
}

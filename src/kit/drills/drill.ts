/** Runs a drill: three calls in turn, then steady calls through an outage, until there is a verdict. */

import { refuseCallsAfterCancel, unlessCancelled } from '../../api/calls/cancellation.js';
import type { DrillName } from '../../api/drill-names.js';
import { throwInvalidArgument } from '../../base/arguments.js';
import { toMilliseconds } from '../../base/duration.js';
import { RedisTestClusterError } from '../../base/error.js';
import { type RealTimer, startRefedClientTimer } from '../../runtime/natives.js';
import type { Kit } from '../testkit/kit.js';
import type { TestNode } from '../testkit/nodes/test-node.js';
import type { DrillDamage, DrillOptions, DrillResult } from '../testkit/types.js';
import type { Deployment } from '../topologies/deployment.js';
import { DrillCalls } from './calls.js';
import { DrillCommandWatcher, isDataCommand } from './command-watcher.js';
import { OUTAGES, type Outage } from './outages.js';
import { assertCanDrill, assertNodesCanRecover, DRILL_CALL } from './preconditions.js';
import { formatDuration, formatErrorMessage, RecoveryCheck, type Symptom } from './recovery.js';
import { untilOk } from './until-ok.js';

const FIRST_CALLS = 3;
const DEFAULT_EVERY_MS = 1000;
const DEFAULT_WITHIN_MS = 60_000;
/** After this many calls that send the node nothing, the outage begins anyway. */
const MOST_CALLS_BEFORE = 30;
const TABLE = 'node_modules/redis-test-cluster/docs/clients.md#what-each-client-recovers-from';
const STILL_BROKEN =
  'The last drill on these nodes ended with NOT_RECOVERED. If the tests share a client or an application, it may still be broken, so correct that failure first.';

/** The deployments on which no request has worked since a drill ended with NOT_RECOVERED. */
const afterFailedDrill = new WeakSet<Kit>();

export async function drill(
  handle: Deployment,
  name: DrillName | DrillDamage,
  request: () => unknown,
  options: DrillOptions,
): Promise<DrillResult> {
  assertCanDrill(handle.kit, typeof name === 'string' ? name : null);
  const run = new Drill(handle, name, request, options);
  try {
    return await run.run();
  } catch (error) {
    if (error instanceof RedisTestClusterError && error.code === 'NOT_RECOVERED')
      afterFailedDrill.add(handle.kit);
    throw error;
  } finally {
    run.end();
  }
}

class Drill {
  readonly #handle: Deployment;
  readonly #kit: Kit;
  readonly #name: DrillName | null;
  readonly #outage: Outage;
  readonly #givenNode: TestNode | undefined;
  readonly #everyMs: number;
  readonly #withinMs: number;
  readonly #calls: DrillCalls;
  readonly #commands: DrillCommandWatcher;
  #held: Disposable | undefined;

  constructor(
    handle: Deployment,
    name: DrillName | DrillDamage,
    request: () => unknown,
    { node, every = DEFAULT_EVERY_MS, within = DEFAULT_WITHIN_MS }: DrillOptions,
  ) {
    const kit = handle.kit;
    this.#handle = handle;
    this.#kit = kit;
    this.#name = typeof name === 'string' ? name : null;
    this.#outage = typeof name === 'string' ? OUTAGES[name] : outageOf(name);
    this.#givenNode = node;
    this.#everyMs = toMilliseconds(every, 'every');
    this.#withinMs = toMilliseconds(within, 'within');
    if (this.#everyMs < 1)
      throwInvalidArgument(DRILL_CALL, `every must be at least 1 ms, got ${this.#everyMs}`);
    if (this.#withinMs < this.#everyMs)
      throwInvalidArgument(
        DRILL_CALL,
        `within (${formatDuration(this.#withinMs)}) must not be shorter than every (${formatDuration(this.#everyMs)}), or no call might start in that time`,
      );
    this.#calls = new DrillCalls(request, () => kit.time.now());
    this.#commands = new DrillCommandWatcher(kit);
  }

  async run(): Promise<DrillResult> {
    const { clients, backend, time, topology } = this.#kit;
    const usualMs = await this.#makeFirstCalls();
    const node = this.#commands.chooseNode(this.#givenNode);
    await untilOk(this.#kit);
    if (this.#name !== null) assertNodesCanRecover(this.#kit, this.#name, node);
    const subject = `The ${topology.dataNodes.includes(node) ? node.role : 'Sentinel'} ${node.name}`;
    const lostBefore = backend.kind === 'built-in' ? new Set(clients.lostWrites()) : null;

    const { outageMs, recovery, verdict } = await this.#callUntilVerdict(node, usualMs);
    const notRecovered = ({ description, ...cause }: Symptom): RedisTestClusterError =>
      new RedisTestClusterError(
        'NOT_RECOVERED',
        [
          `${DRILL_CALL}: your code has not recovered from ${this.#name === null ? 'the outage' : `'${this.#name}'`} within ${formatDuration(this.#withinMs)}.`,
          `${subject} ${this.#outage.description}, and the nodes were ok again after ${formatDuration(outageMs)}.`,
          description,
          `See ${TABLE}`,
        ].join('\n'),
        cause,
      );
    if (typeof verdict !== 'number') throw notRecovered(verdict);
    const { all, pending } = this.#calls;
    if (pending.size > 0 && !(await time.runUntil(() => pending.size === 0, { timeout: this.#patienceMs })))
      throw notRecovered({ description: `Calls hang again: ${recovery.describePending()}.` });

    const messages = all.flatMap(({ failure }) => failure?.message ?? []);
    return {
      calls: all.length,
      failed: messages.length,
      errors: [...new Set(messages)],
      slowestMs: all.reduce((most, call) => Math.max(most, this.#calls.durationOf(call)), 0),
      outageMs,
      recoveryMs: verdict,
      lostWrites: lostBefore && clients.lostWrites().filter((write) => !lostBefore.has(write)),
      node,
    };
  }

  end(): void {
    this.#commands[Symbol.dispose]();
    this.#held?.[Symbol.dispose]();
  }

  /** How long to wait for a call while no outage delays it. */
  get #patienceMs(): number {
    return Math.max(this.#withinMs, DEFAULT_WITHIN_MS);
  }

  /** @returns the usual duration of a call. The first one does not count, because it may have to connect. */
  async #makeFirstCalls(): Promise<number> {
    const { time } = this.#kit;
    const durations: number[] = [];
    for (let number = 1; number <= FIRST_CALLS; number++) {
      const refuse = (problem: string, remedy: string, cause?: unknown): RedisTestClusterError =>
        new RedisTestClusterError(
          'INVALID_ARGUMENT',
          `${DRILL_CALL}: before any outage, call ${number} of the request ${problem}\n${afterFailedDrill.has(this.#kit) ? STILL_BROKEN : remedy}`,
          cause === undefined ? {} : { cause },
        );
      const sentBefore = this.#commands.count;
      const call = this.#calls.start();
      if (!(await time.runUntil(() => call.endMs !== null, { timeout: this.#patienceMs })))
        throw refuse(
          `got no answer for ${formatDuration(this.#patienceMs)}.`,
          'Check that the client is connected, and that something answers each call, such as a worker.',
        );
      if (call.failure !== null)
        throw refuse(
          `failed with: ${formatErrorMessage(call.failure.message)}`,
          'The request must succeed each time on healthy nodes. Connect the client first, and write the data that it needs.',
          call.failure.error,
        );
      // A request may resolve before its command has arrived.
      if (this.#commands.acceptedSince(sentBefore).length === 0) await time.settle();
      if (this.#commands.acceptedSince(sentBefore).length === 0)
        throw refuse(
          'sent these nodes no command that succeeded, apart from handshakes, pings and topology queries.',
          'Check that the client uses their address, and that each call reads or writes a key instead of a cache in memory.',
        );
      durations.push(this.#calls.durationOf(call));
    }
    afterFailedDrill.delete(this.#kit);
    return Math.max(...durations.slice(1));
  }

  /**
   * Starts a call at each interval, while the outage runs beside them. In virtual time one of these intervals
   * is always pending as an advance(), so the runner's timeouts do not count the time.
   */
  async #callUntilVerdict(node: TestNode, usualMs: number) {
    const calls = this.#calls;
    let begin = (): void => undefined;
    const begun = new Promise<void>((resolve) => {
      begin = resolve;
    });
    this.#held = this.#kit.clients.faults.inject(
      [node],
      { hold: this.#outage.holds ?? 'reply' },
      {
        times: 1,
        match: (call) => {
          if (isDataCommand(call)) begin();
          return isDataCommand(call);
        },
      },
    );
    let outcome = null as { outageMs: number; recovery: RecoveryCheck } | { error: unknown } | null;
    begun
      .then(() => this.#causeOutage(node, usualMs))
      .then(
        (ended) => {
          outcome = ended;
        },
        (error: unknown) => {
          outcome = { error };
        },
      );
    for (;;) {
      if (calls.all.length === FIRST_CALLS + MOST_CALLS_BEFORE) begin();
      calls.start();
      await this.#sleep(this.#everyMs);
      if (outcome === null) continue;
      if ('error' in outcome) throw outcome.error;
      const verdict = outcome.recovery.verdictAt(this.#kit.time.now());
      if (verdict !== null) return { ...outcome, verdict };
    }
  }

  /** Resolves when the nodes are ok again. */
  async #causeOutage(
    node: TestNode,
    usualMs: number,
  ): Promise<{ outageMs: number; recovery: RecoveryCheck }> {
    const kit = this.#kit;
    // Let the node run the command whose reply is held. A real server may not have read it yet.
    await kit.time.settle();
    const startMs = kit.time.now();
    const causing = this.#outage.cause({
      handle: this.#handle,
      kit,
      node,
      usedSlots: this.#commands.slots,
      sleep: (durationMs) => this.#sleep(durationMs),
    });
    this.#held?.[Symbol.dispose]();
    await causing;
    await untilOk(this.#kit);
    const okAtMs = kit.time.now();
    const limits = { okAtMs, withinMs: this.#withinMs, usualMs };
    return { outageMs: okAtMs - startMs, recovery: new RecoveryCheck(this.#calls, this.#commands, limits) };
  }

  /** On real servers, advance() would only age the keys. */
  async #sleep(durationMs: number): Promise<void> {
    const kit = this.#kit;
    if (kit.backend.capabilities.has('virtual-time')) return await kit.time.advance(durationMs);
    let timer: RealTimer | undefined;
    const due = new Promise<void>((resolve) => {
      timer = startRefedClientTimer(durationMs, resolve);
    });
    await unlessCancelled(due, () => timer?.cancel());
    kit.assertRunning();
  }
}

function outageOf(damage: DrillDamage): Outage {
  return {
    description: 'was hit by your function',
    cause: ({ node }) => {
      const running = (async () => await damage(node))();
      refuseCallsAfterCancel(running);
      return unlessCancelled(running);
    },
  };
}

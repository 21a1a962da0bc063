/**
 * Outside of virtual time, a fast-forward moves the nodes' clock and not the clients', so a request could outlast an outage that it
 * would not in production. A wait is held for a request of the test itself. For any other, this warns once for each deployment.
 */

import { currentCall } from '../../../api/calls/caller.js';
import { callerLineOf, isUsersFrame } from '../../../base/call-site.js';
import { formatDuration } from '../../../base/words.js';
import { realSetImmediate } from '../../../runtime/natives.js';
import { warn } from '../../../runtime/warning.js';
import type { Session } from '../../../server/commands/session.js';
import type { ErrorReply } from '../../../server/resp/reply.js';
import type { DeploymentState } from '../deployment-state.js';
import { beginsOutage } from '../events/begins-outage.js';
import type { TestNode } from '../nodes/test-node.js';
import { BlockedRequests } from './blocked-requests.js';
import { OutageHold } from './outage-hold.js';
import { QueuedRequests } from './queued-requests.js';
import { hasSeparateClock, NOTABLE_MS, ONE_CLOCK_REMEDY } from './separate-clocks.js';

export class ClockSkewWarnings {
  readonly hold: OutageHold;
  readonly #kit: DeploymentState;
  readonly #requests = new QueuedRequests(() => this.#isDown);
  readonly #blocked = new BlockedRequests();
  #fastForwards = 0;
  /** Those of the fast-forwards that a request can hold. */
  #waits = 0;
  /** Whether a node has rejected a command because of an outage during the current fast-forward. */
  #hasRefused = false;
  /** The same while a request of the test was pending, as when a restarted master replies CLUSTERDOWN. */
  #hasRefusedOwn = false;
  /** The time that fast-forwards have skipped in a row while requests were waiting. */
  #skippedMs = 0;
  #hasWarnedOfOutage = false;
  #hasClients = false;

  constructor(kit: DeploymentState) {
    this.#kit = kit;
    this.hold = new OutageHold(
      kit,
      this.#requests,
      () => this.#isDown || (this.#hasRefusedOwn && kit.topology.problem('ok') !== null),
    );
    kit.calls.onUserCall = () => {
      if (this.#watchesOutages) this.#requests.onCall();
    };
    kit.log.onEvent((entry) => {
      if (beginsOutage(entry)) this.expectOutage();
      if (entry.event.kind === 'started') this.#blocked.onStarted(entry.node);
    });
  }

  /** Starts to track the commands that are issued to client libraries, until the next fast-forward. */
  expectOutage(): void {
    if (this.#watchesOutages && this.#fastForwards === 0) this.#requests.collect();
  }

  /**
   * Runs a fast-forward, and warns if it skipped an outage while a client's request was waiting.
   * @param isPolled given for a waitFor() or runUntil(): whether its condition may itself have sent commands.
   * Commands that the nodes refused then cause no warning.
   */
  async during<Result>(fastForward: () => Promise<Result>, isPolled?: () => boolean): Promise<Result> {
    // Without a pending call of the user, this is the hooks' own fast-forward between tests, which needs no
    // warning.
    if (!this.#watchesOutages || this.#kit.calls.count === 0) {
      this.endOutage();
      return await fastForward();
    }
    // Note the commands that were sent during the outage for one more turn of the event loop, because node-redis
    // creates a command some ticks after the user's call. Every fast-forward takes at least that turn.
    realSetImmediate(() => this.#requests.stopCollecting());
    const wasDown = this.#isDown;
    const blockedCount = wasDown ? this.#blocked.countOn(this.#mastersToReplace) : 0;
    const leadMs = this.#leadMs;
    const canHold = isPolled !== undefined && this.hold.isPossible;
    if (this.#fastForwards++ === 0) [this.#hasRefused, this.#hasRefusedOwn] = [false, false];
    this.#waits += Number(canHold);
    try {
      return await fastForward();
    } finally {
      this.#fastForwards--;
      this.#waits -= Number(canHold);
      this.hold.end();
      const hasWaited =
        (wasDown && this.#requests.countCommands(!canHold) > 0) ||
        (this.#hasRefused && isPolled?.() !== true) ||
        (blockedCount > 0 && blockedCount > this.#blocked.mostFailed);
      this.#skippedMs = hasWaited ? this.#skippedMs + this.#leadMs - leadMs : 0;
      if (this.#skippedMs >= NOTABLE_MS && this.#watchesOutages && !this.#hasWarnedOfOutage)
        this.#warnOfOutage();
      if (this.#watchesOutages && this.#isDown) this.expectOutage();
      else this.endOutage();
    }
  }

  endOutage(): void {
    this.hold.end();
    this.#requests.clear();
    this.#blocked.clear();
    this.#skippedMs = 0;
  }

  onClient(): void {
    this.#hasClients = true;
  }

  /** @param sessions the clients of the node, which it is about to disconnect. */
  onStopping(node: TestNode, sessions: readonly Session[]): void {
    if (this.#watchesOutages && !this.#hasWarnedOfOutage) this.#blocked.onStopping(node, sessions);
  }

  /**
   * Records an error reply that an outage causes during a fast-forward. This also finds the clients of other
   * threads and processes.
   */
  onErrorReply(reply: ErrorReply): void {
    if (this.#fastForwards === 0) return;
    const mayBeOwn = this.#waits > 0 && this.#requests.own !== undefined;
    if (mayBeOwn) this.#hasRefusedOwn ||= this.#isOfOutage(reply);
    else this.#hasRefused ||= this.#isOfOutage(reply);
  }

  #isOfOutage({ code, text }: ErrorReply): boolean {
    const { members, topology } = this.#kit;
    if (code === 'MOVED')
      return members.some((node) => isUnreachable(node) && text.endsWith(`:${node.port}`));
    return (code === 'CLUSTERDOWN' || code === 'LOADING') && topology.problem('ok') !== null;
  }

  #warnOfOutage(): void {
    this.#hasWarnedOfOutage = true;
    warn(
      `A request was waiting while ${formatDuration(this.#skippedMs)} of an outage were fast-forwarded on the nodes' clock. The client's retries and timeouts run in real time, so the request can succeed here and fail in production. ${ONE_CLOCK_REMEDY}${skippingCall()}`,
    );
  }

  get #watchesOutages(): boolean {
    return this.#hasClients && hasSeparateClock(this.#kit);
  }

  /** Whether a master cannot be reached, and has not been replaced. */
  get #isDown(): boolean {
    const { topology } = this.#kit;
    const lost = topology.dataNodes.filter((node) => isUnreachable(node) && node.role === 'master');
    return lost.length > 0 && topology.problem('ok') !== null;
  }

  /** The lost masters of a cluster that have no successor yet, or else the current primary. */
  get #mastersToReplace(): readonly TestNode[] {
    const { topology } = this.#kit;
    return topology.unreplacedMasters?.() ?? [topology.endpoint?.primary ?? []].flat();
  }

  get #leadMs(): number {
    const { clockController } = this.#kit;
    return clockController.mode === 'manual' ? clockController.clock.steadyMs() : clockController.leadMs;
  }
}

/** Names the user's call that is fast-forwarding. It is empty if another process or explore() has made the call. */
function skippingCall(): string {
  let call = currentCall();
  while (call?.isStep && call.outer?.kind === 'call') call = call.outer;
  const line = callerLineOf(call?.site ?? {});
  return isUsersFrame(line) ? `\n  skipped by ${call?.name} ${line}` : '';
}

function isUnreachable(node: TestNode): boolean {
  return node.state !== 'running' || node.isDark;
}

/**
 * Hands inputs to a running node. An input is received data, a new connection or a due timer. Inputs that
 * must wait are queued while the node is paused, frozen, loading or running a script.
 */

import type { BusMessage } from '../cluster/bus/message.js';
import type { ClusterStateMachine } from '../cluster/state-machine.js';
import type { Node } from '../node/node.js';
import type { ScriptingHost } from '../node/node-host.js';
import type { Clock } from '../time/clock.js';
import { Inbox, type InputSource, type QueuedInput } from './inbox.js';
import { type LinkOwner, messageBytes, type ProcessBusLink } from './process-bus-link.js';

interface InputProcess {
  readonly network: { readonly clock: Clock; onLossChanged(): void };
  readonly scripting: ScriptingHost | null;
  readonly busFilter: ((message: BusMessage) => BusMessage | null) | null;
}

interface ClientTimes {
  createdAtMs: number;
  lastInteractionMs: number;
}

export class ProcessInputs implements LinkOwner {
  machine: ClusterStateMachine | null;
  startedAtMs: number;
  readonly #process: InputProcess;
  /** The running node; null once the process has exited. */
  #node: Node | null;
  /** What arrived while the process was paused or blocked. */
  readonly #inbox = new Inbox();
  /**
   * The bus connections that arrive while the node loads its data at the start, with the data received on
   * them. They wait as in a listen backlog.
   */
  readonly #backlog = new Map<InputSource, QueuedInput[]>();
  /**
   * The long Lua script that has yielded to the event loop. `step` resumes it. At first, both received data
   * and timers wait for the script. Once it is `busy`, the node handles data again, and only timers wait.
   */
  #script: { readonly busy: boolean; readonly step: () => void } | null = null;
  /** Timers that wait for the script's end. */
  #afterScript: QueuedInput[] = [];
  /**
   * Clients that have connected while the process is paused or blocked. Their age and idle time begin when it
   * continues.
   */
  readonly #unaccepted: ClientTimes[] = [];
  #linksToFlush: ProcessBusLink[] = [];
  #isPaused = false;
  /** The process has resumed, but still queues the data that was sent during the pause. */
  #isCollecting = false;
  #draining = false;
  #frozenUntilMs = 0;

  constructor(node: Node, process: InputProcess) {
    this.#node = node;
    this.#process = process;
    this.machine = node.cluster;
    this.startedAtMs = node.nowMs();
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  get isSuspended(): boolean {
    return this.#isPaused || this.#isCollecting || this.#frozenUntilMs > this.#process.network.clock.nowMs();
  }

  get isCaughtUp(): boolean {
    return this.#node !== null && this.#inbox.isEmpty;
  }

  get frozenUntilMs(): number {
    return this.#frozenUntilMs;
  }

  /** Called when the process has exited. Queued and later events are dropped. */
  end(): void {
    this.#node = null;
    this.machine = null;
    this.#inbox.clear();
    this.#backlog.clear();
    this.#unaccepted.length = 0;
    this.#script = null;
    this.#afterScript = [];
    this.#linksToFlush = [];
  }

  shiftTime(byMs: number): void {
    this.startedAtMs += byMs;
    if (this.#frozenUntilMs !== 0) this.#frozenUntilMs += byMs;
  }

  pause(): void {
    this.#isPaused = true;
  }

  /** Ends a pause. If `collects` is true, data and timers still wait until resume(false) is called. */
  resume(collects: boolean): void {
    if (!this.#isPaused && !this.#isCollecting) return;
    this.#isPaused = false;
    this.#isCollecting = collects;
    if (collects) return;
    if (this.#script !== null) this.#stepLater();
    this.#drainInbox();
  }

  onConnection(session: InputSource & ClientTimes): void {
    if (!this.#sleeps) return;
    this.#inbox.open(session);
    this.#unaccepted.push(session);
  }

  onTimer(run: () => void): void {
    const node = this.#node;
    if (node !== null && this.#isOpenTo('timer')) this.#handle(node, run);
    else this.take({ run, kind: 'timer', source: null, bytes: 0 });
  }

  hear(message: BusMessage): BusMessage | null {
    const { busFilter } = this.#process;
    return busFilter === null ? message : busFilter(message);
  }

  excessOf(source: InputSource): number {
    return this.#inbox.excessOf(source);
  }

  dropExcess(source: InputSource): void {
    this.#inbox.dropExcess(source);
  }

  deliver(run: () => void, link: ProcessBusLink, message: BusMessage | null): void {
    const node = this.#node;
    if (node !== null && this.#backlog.size === 0 && this.#isOpenTo('bus')) {
      this.#handle(node, run, message?.type === 'ping' || message?.type === 'pong');
      return;
    }
    const bytes = message === null ? 0 : messageBytes(message);
    const input: QueuedInput = { run, kind: 'bus', source: link, bytes };
    const waiting = this.#backlog.get(link);
    if (waiting === undefined) this.take(input);
    else waiting.push(input);
  }

  acceptLink(link: ProcessBusLink): void {
    const accept: QueuedInput = {
      run: () => this.#node?.cluster?.onInboundLink(link),
      kind: 'accept',
      source: link,
      bytes: 0,
    };
    // Accept no bus link while loading, because a cluster update could change the data (cluster.c,
    // clusterAcceptHandler).
    if (this.#node?.isStarting === true) this.#backlog.set(link, [accept]);
    else {
      if (this.#sleeps) this.#inbox.open(link);
      this.take(accept);
    }
  }

  /**
   * Freezes the process for this long. `onWake` runs first when the freeze ends.
   * @returns a function that ends the freeze early.
   */
  freeze(durationMs: number, onWake = (): void => undefined): () => void {
    const { network } = this.#process;
    this.#frozenUntilMs = Math.max(this.#frozenUntilMs, network.clock.nowMs()) + durationMs;
    // On waking, the process first finishes its current work.
    this.#inbox.putFirst([{ run: onWake, kind: 'data', source: null, bytes: 0 }]);
    const wake = (): void => {
      this.#drainInbox();
      network.onLossChanged();
    };
    const timer = network.clock.schedule(this.#frozenUntilMs, wake);
    return () => {
      timer.cancel();
      this.#frozenUntilMs = network.clock.nowMs();
      wake();
    };
  }

  continueScript(step: () => void, busy: boolean): void {
    this.#script = { busy, step };
    this.#stepLater();
  }

  endScript(): void {
    this.#script = null;
  }

  /** Notes that the link has messages to send after the node has handled the current event. */
  onQueued(link: ProcessBusLink): void {
    this.#linksToFlush.push(link);
  }

  #flushLinks(): void {
    while (this.#linksToFlush.length > 0) {
      const links = this.#linksToFlush;
      this.#linksToFlush = [];
      for (const link of links) link.flush();
    }
  }

  take(input: QueuedInput): void {
    const node = this.#node;
    if (node === null) return;
    if (this.#isOpenTo(input.kind)) {
      this.#handle(node, input.run);
    } else if (this.#sleeps || (!this.#inbox.isEmpty && !this.#draining)) {
      this.#inbox.push(input);
    } else {
      this.#afterScript.push(input);
    }
  }

  /** Whether an event of this kind is handled at once instead of being queued. */
  #isOpenTo(kind: QueuedInput['kind']): boolean {
    if (this.#sleeps || (!this.#inbox.isEmpty && !this.#draining)) return false;
    return kind !== 'timer' || this.#script === null;
  }

  #handle(node: Node, run: () => void, isHeartbeat = false): void {
    node.handle(run, isHeartbeat);
    // If a command such as DEBUG SLEEP has halted the node, the node's bus messages wait until it wakes.
    if (!node.halted) this.#flushLinks();
    if (this.#backlog.size > 0 && !node.isStarting) this.#acceptWaiting();
  }

  /** After loading, accepts the waiting connections and then reads their data. */
  #acceptWaiting(): void {
    const waiting = [...this.#backlog.values()];
    this.#backlog.clear();
    for (const [accept] of waiting) if (accept !== undefined) this.take(accept);
    for (const inputs of waiting) for (const input of inputs.slice(1)) this.take(input);
  }

  #drainInbox(): void {
    if (this.#draining) return;
    this.#draining = true;
    try {
      if (!this.#sleeps) this.#wake();
      while (!this.#sleeps) {
        const input = this.#inbox.shift();
        if (input === undefined) break;
        this.take(input);
      }
    } finally {
      this.#draining = false;
    }
  }

  #wake(): void {
    for (const client of this.#unaccepted.splice(0)) {
      client.createdAtMs = this.#node?.nowMs() ?? client.createdAtMs;
      client.lastInteractionMs = client.createdAtMs;
    }
    this.#inbox.arrange();
  }

  get #sleeps(): boolean {
    return this.isSuspended || this.#script?.busy === false;
  }

  #stepLater(): void {
    const script = this.#script;
    this.#process.scripting?.later?.(() => {
      // Skip the step if the script has ended meanwhile, or the process is paused. After a pause, resume() schedules
      // it again.
      if (script === null || this.#script !== script || this.#isPaused) return;
      this.#step(script.step);
    });
  }

  #step(step: () => void): void {
    const node = this.#node;
    node?.handle(step);
    if (this.#node !== node || node === null || this.#script?.busy === false) return;
    this.#flushLinks();
    if (this.#script === null) {
      this.#inbox.putFirst(this.#afterScript);
      this.#afterScript = [];
    }
    this.#drainInbox();
  }
}

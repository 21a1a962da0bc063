/**
 * Restores the order in which clients acted on their sockets. Node.js reports the end of a socket one turn of
 * the event loop after its last data, even if both had arrived together. In between, a closed client still
 * looks connected. If it was blocked, as in BLPOP, it would take the element that another client pushes. So
 * data that closely follows another socket's data waits for one turn. Data also waits during advance()
 * with `suspend`.
 */
import { realSetImmediate } from '../../runtime/natives.js';
import type { ClockController } from './clock-controller.js';

interface Input {
  readonly socket: object;
  /** The turn of the event loop in which the data was read. */
  readonly turn: number;
  readonly run: () => void;
  /** Handles the socket's end, if the socket ended while this data was waiting. */
  end: (() => void) | null;
}

/**
 * After one socket's data, other sockets wait this many turns of the event loop. These are the rest of the
 * current turn, and the next turn, in which the first socket's end would be read.
 */
const TURNS_AFTER_DATA = 2;
/**
 * A new socket is first read one turn of the event loop after it was accepted, and after all older sockets.
 */
const TURNS_AFTER_ACCEPT = 3;

const orders = new WeakMap<ClockController, SocketOrder>();

/**
 * Nodes that were started together share one SocketOrder, because a command on one node can affect another
 * node's clients.
 */
export function sharedSocketOrder(clockController: ClockController): SocketOrder {
  const order = orders.get(clockController) ?? new SocketOrder(clockController);
  orders.set(clockController, order);
  return order;
}

class SocketOrder {
  readonly #clockController: ClockController;
  #waiting: Input[] = [];
  readonly #lastWaiting = new Map<object, Input>();
  /** The data that was handled last. It is kept while its socket may still turn out to be closed. */
  #unconfirmed: Input | null = null;
  /** The event loop turn in which each new socket was accepted, oldest first. */
  readonly #accepted = new Map<object, number>();
  /** With only one open socket there is nothing to order, so counting the turns of the event loop stops. */
  #openSockets = 0;
  #turn = 0;
  #isCounting = false;
  #suspensions = 0;

  constructor(clockController: ClockController) {
    this.#clockController = clockController;
  }

  get isSuspended(): boolean {
    return this.#suspensions > 0;
  }

  /** Holds back the clients' data until `work` has ended. advance() does not wait for that data. */
  async suspendDuring(work: () => Promise<void>): Promise<void> {
    this.#suspensions++;
    try {
      await work();
    } finally {
      this.#suspensions--;
      this.flush();
    }
  }

  onAccepted(socket: object): void {
    this.#openSockets++;
    this.#accepted.set(socket, this.#turn);
    this.#countTurns();
  }

  onClosed(socket: object, run: () => void): void {
    this.#openSockets--;
    this.onEnd(socket, run);
  }

  onData(socket: object, run: () => void): void {
    const input: Input = { socket, turn: this.#turn, run, end: null };
    if (this.#waiting.length === 0 && !this.isSuspended && this.#mayRun(input)) this.#run(input);
    else {
      this.#waiting.push(input);
      this.#lastWaiting.set(socket, input);
      if (!this.isSuspended) this.#clockController.traffic++;
    }
    this.#countTurns();
  }

  /**
   * Called when a client has closed, half-closed or reset its connection. Calls `run` now or, if data from
   * this socket is still waiting, right after that data is handled.
   */
  onEnd(socket: object, run: () => void): void {
    const last = this.#lastWaiting.get(socket);
    if (last === undefined) {
      this.#clockController.input(run);
      return;
    }
    const earlier = last.end;
    last.end = () => {
      earlier?.();
      run();
    };
    const acceptedIn = this.#accepted.get(socket);
    if (acceptedIn === undefined) return;
    // It is unknown whether a new socket's data was sent before that of other sockets. This socket has
    // already closed, so assume that its data came first.
    const rank = (input: Input): number => (input.turn < acceptedIn ? 0 : input.socket === socket ? 1 : 2);
    this.#waiting.sort((a, b) => rank(a) - rank(b));
  }

  /**
   * Like onEnd(), for an in-memory socket without TLS. Such a socket reports its end without delay, so data
   * that was read earlier from other sockets is handled first.
   */
  onTimelyEnd(socket: object, run: () => void): void {
    if (this.#waiting.length > 0 && !this.#lastWaiting.has(socket)) this.flush();
    this.onEnd(socket, run);
  }

  /**
   * Handles all waiting client data now, so that an event that was read later does not overtake it. Does
   * nothing during suspendDuring().
   */
  flush(): void {
    if (this.#waiting.length === 0 || this.isSuspended) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#lastWaiting.clear();
    for (const input of waiting) this.#run(input);
  }

  #mayRun({ socket, turn }: Input): boolean {
    if (this.#unconfirmed !== null && this.#unconfirmed.socket !== socket) return false;
    if (this.#accepted.size > 0)
      for (const [other, acceptedIn] of this.#accepted) if (other !== socket) return acceptedIn > turn;
    return true;
  }

  #run(input: Input): void {
    this.#unconfirmed = this.#isRecent(input) ? input : null;
    this.#clockController.input(input.run);
    if (input.end !== null) this.#clockController.input(input.end);
  }

  #isRecent({ turn }: Input): boolean {
    return this.#turn - turn < TURNS_AFTER_DATA;
  }

  #countTurns(): void {
    if (this.#isCounting || (this.#unconfirmed === null && this.#accepted.size === 0)) return;
    if (this.#openSockets <= 1 && this.#accepted.size === 0 && this.#waiting.length === 0) return;
    this.#isCounting = true;
    realSetImmediate(() => this.#onTurn());
  }

  #onTurn(): void {
    this.#isCounting = false;
    this.#turn++;
    if (this.#unconfirmed !== null && !this.#isRecent(this.#unconfirmed)) this.#unconfirmed = null;
    for (const [socket, acceptedIn] of this.#accepted)
      if (this.#turn - acceptedIn >= TURNS_AFTER_ACCEPT) this.#accepted.delete(socket);
    if (this.#waiting.length > 0 && !this.isSuspended) this.#release();
    this.#countTurns();
  }

  #release(): void {
    // Report activity, so that advance() keeps waiting for this data.
    this.#clockController.traffic++;
    let released = 0;
    for (const input of this.#waiting) {
      if (!this.#mayRun(input)) break;
      released++;
      if (this.#lastWaiting.get(input.socket) === input) this.#lastWaiting.delete(input.socket);
      this.#run(input);
    }
    this.#waiting = this.#waiting.slice(released);
  }
}

/** Makes `headersTimeout` and `requestTimeout` of an HTTP server count virtual time. Node.js measures them in native code. */
import type { Socket } from 'node:net';
import { type HttpParser, parsersOf } from '../../../runtime/internals/http.js';
import { Patches } from '../../../runtime/patches.js';
import type { ApplicationClock } from '../application-clock.js';

/** A request that has not arrived completely. */
interface Arrival {
  readonly startMs: number;
  /** The request; null until its headers have arrived. */
  request: HttpParser['incoming'];
  hasExpired: boolean;
}

type Parsers = NonNullable<ReturnType<typeof parsersOf>>;

export class HttpRequestTimeouts {
  readonly #clock: ApplicationClock;
  /**
   * The incomplete requests of each server. They are keyed by socket, since Node.js reuses a parser for other
   * connections.
   */
  readonly #arrivals = new WeakMap<Parsers, Map<Socket | undefined, Arrival>>();
  /** The HTTP parser lists of the servers that may have connections. */
  readonly #busy = new Set<Parsers>();
  readonly #onConnection: () => void;

  constructor(clock: ApplicationClock, onConnection: () => void) {
    this.#clock = clock;
    this.#onConnection = onConnection;
  }

  /** Whether no HTTP server has a connection that could time out. */
  get areIdle(): boolean {
    return this.#busy.size === 0;
  }

  onAccepted(server: object): void {
    const parsers = parsersOf(server);
    if (parsers === undefined) return;
    this.#busy.add(parsers);
    this.#onConnection();
    if (this.#arrivals.has(parsers)) return;
    this.#arrivals.set(parsers, new Map());
    // This patch is never undone, because it goes away with the server.
    new Patches().intercept(
      'ConnectionsList.expired',
      (real, self, args) => [
        ...new Set([
          ...(real.apply(self, args) as HttpParser[]),
          ...this.#takeExpired(parsers, args as number[]),
        ]),
      ],
      parsers,
    );
  }

  /** Records the start time of new HTTP requests. Call it before the clock moves. */
  recordStarts(): void {
    for (const parsers of this.#busy) {
      this.#update(parsers);
      if (parsers.all().length === 0) this.#busy.delete(parsers);
    }
  }

  #update(parsers: Parsers): [HttpParser, Arrival][] {
    const earlier = this.#arrivals.get(parsers);
    const present = parsers.active().map((parser): [HttpParser, Arrival] => {
      const known = earlier?.get(parser.socket);
      const isNew = known === undefined || known.request?.complete === true;
      const arrival = isNew ? { startMs: this.#clock.monotonicMs, request: null, hasExpired: false } : known;
      if (parser.incoming?.complete === false) arrival.request = parser.incoming;
      return [parser, arrival];
    });
    this.#arrivals.set(parsers, new Map(present.map(([{ socket }, arrival]) => [socket, arrival])));
    return present;
  }

  #takeExpired(parsers: Parsers, [headersMs = 0, requestMs = 0]: readonly number[]): HttpParser[] {
    if (!this.#clock.isRunning) return [];
    // Node.js takes the shorter of the two timeouts for the headers.
    const limits = requestMs > 0 && headersMs > requestMs ? [requestMs, headersMs] : [headersMs, requestMs];
    const expired = this.#update(parsers).filter(([, { startMs, request, hasExpired }]) => {
      const isOver = (limitMs: number): boolean => limitMs > 0 && this.#clock.monotonicMs - startMs > limitMs;
      return !hasExpired && limits.slice(request === null ? 0 : 1).some(isOver);
    });
    for (const [, arrival] of expired) arrival.hasExpired = true;
    return expired.map(([parser]) => parser);
  }
}

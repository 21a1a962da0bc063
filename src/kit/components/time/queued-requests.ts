/**
 * Follows the unanswered requests that were made in this thread since an outage began. A request is the test's own if it began
 * in the same callback of the event loop as one of the test's calls to this package began or ended. Async context cannot tell
 * that, because a poller that the test starts has the test's context.
 */

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { promiseHooks } from 'node:v8';
import { isUsersFrame } from '../../../base/call-site.js';
import { type CallSites, captureCallSites, stackOf } from '../../../runtime/call-sites.js';
import { isClientsOwnCommand, isCreatingCommandPromise } from '../../../runtime/command-promises.js';
import { afterThisCallback } from '../../../runtime/natives.js';

/** Each inspected promise costs a stack trace, and that of a command a second one. This many add up to a few milliseconds. */
const TRACES_PER_BATCH = 1000;
/** The most batches per outage. Those after the first are inspected only while a master is down. */
const MAX_BATCHES = 30;
/** Enough stack frames to get from a client library to the user's code. */
const FRAMES = 30;

/** The channels of fetch() and node:http, through which a test calls an application in its own process. */
const HTTP_BEGINS = ['undici:request:create', 'http.client.request.created', 'http.client.request.start'];
const HTTP_ENDS = [
  'undici:request:headers',
  'undici:request:error',
  'http.client.response.finish',
  'http.client.request.error',
];

type Stop = () => void;

/** One callback of the event loop, with its microtasks. */
interface Turn {
  hasCall: boolean;
}

interface Request {
  readonly turn: Turn;
  readonly isCommand: boolean;
  describe(): string;
}

interface HttpMessage {
  readonly request: { readonly method: string; readonly path: string };
}

export class QueuedRequests {
  /** By the promise of a command, or by an HTTP request. */
  readonly #pending = new Map<object, Request>();
  readonly #isMasterDown: () => boolean;
  #traces = 0;
  #turn: Turn | null = null;
  #stopCollecting: Stop | null = null;
  #stopFollowing: Stop | null = null;

  constructor(isMasterDown: () => boolean) {
    this.#isMasterDown = isMasterDown;
  }

  /** The number of pending commands. @param includesOwn false to leave out those of the test itself. */
  countCommands(includesOwn: boolean): number {
    return [...this.#pending.values()].filter(
      ({ isCommand, turn }) => isCommand && (includesOwn || !turn.hasCall),
    ).length;
  }

  /** The oldest pending request of the test itself. */
  get own(): Pick<Request, 'describe'> | undefined {
    for (const request of this.#pending.values()) if (request.turn.hasCall) return request;
    return undefined;
  }

  /** Call it when a call of the test begins or ends. */
  onCall(): void {
    this.#currentTurn().hasCall = true;
  }

  collect(): void {
    if (this.#stopCollecting !== null || !this.#mayInspect) return;
    const init = (promise: object, parent: object | undefined): void => {
      if (parent !== undefined) return;
      if (isCreatingCommandPromise(init)) {
        const sites = captureCallSites(init, FRAMES);
        if (!isClientsOwnCommand(sites)) this.#add(promise, true, () => describeCommand(sites));
        this.#countTrace();
      }
      this.#countTrace();
    };
    const onHttp = ({ request }: HttpMessage): void =>
      this.#add(
        request,
        false,
        () => `the HTTP request ${request.method} ${request.path.replace(/\?.*/, '')}`,
      );
    try {
      this.#stopCollecting = both(promiseHooks.onInit(init) as Stop, subscribeTo(HTTP_BEGINS, onHttp));
    } catch {
      // Only Node.js has promise hooks.
    }
  }

  stopCollecting(): void {
    this.#stopCollecting?.();
    this.#stopCollecting = null;
  }

  clear(): void {
    this.stopCollecting();
    this.#stopFollowing?.();
    this.#stopFollowing = null;
    this.#pending.clear();
    this.#traces = 0;
  }

  #countTrace(): void {
    if (++this.#traces % TRACES_PER_BATCH === 0 && !this.#mayInspect) this.stopCollecting();
  }

  get #mayInspect(): boolean {
    const batches = this.#traces / TRACES_PER_BATCH;
    return batches < 1 || (batches < MAX_BATCHES && this.#isMasterDown());
  }

  #add(key: object, isCommand: boolean, describe: () => string): void {
    if (!this.#pending.has(key)) this.#pending.set(key, { turn: this.#currentTurn(), isCommand, describe });
    this.#stopFollowing ??= both(
      promiseHooks.onSettled((promise) => void this.#pending.delete(promise)) as Stop,
      subscribeTo(HTTP_ENDS, ({ request }) => void this.#pending.delete(request)),
    );
  }

  #currentTurn(): Turn {
    if (this.#turn !== null) return this.#turn;
    this.#turn = { hasCall: false };
    afterThisCallback(() => {
      this.#turn = null;
    });
    return this.#turn;
  }
}

function describeCommand(sites: CallSites): string {
  const line = stackOf(sites)
    .match(/\bat .*/g)
    ?.find(isUsersFrame);
  return line === undefined ? 'a Redis command' : `the Redis command ${line}`;
}

function subscribeTo(channels: readonly string[], listener: (message: HttpMessage) => void): Stop {
  const onMessage = listener as (message: unknown) => void;
  for (const channel of channels) subscribe(channel, onMessage);
  return () => {
    for (const channel of channels) unsubscribe(channel, onMessage);
  };
}

function both(one: Stop, other: Stop): Stop {
  return () => {
    one();
    other();
  };
}

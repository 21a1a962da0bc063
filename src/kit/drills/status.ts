/** Judges the HTTP status of what a call resolves to. */

import type { CallResponse } from '../../api/drill-outcome.js';

/** The drill's own calls can use up a rate limit, so this status alone is no sign of damage. */
const TOO_MANY_REQUESTS = 429;

/** The failure of a call that has got an HTTP response. */
export class StatusError extends Error {
  readonly status: number;
  /** Empty if it is unknown, or has not been read yet. */
  body = '';

  /** @param request which of a call's requests has got the response, if it has several. */
  constructor({ status, text }: CallResponse, request?: string) {
    super(`The response${request === undefined ? '' : ` to ${request}`} has the status ${status}.`);
    this.status = status;
    if (typeof text === 'string') this.body = text;
    else void text().then((body) => (this.body = body));
  }
}

/** A 5xx is a failure. So is a 3xx or 4xx, unless a response before the outage had that status. */
export class Statuses {
  readonly #usual = new Set<number>();

  /** @throws StatusError */
  check(response: CallResponse, isBeforeOutage: boolean, request?: string): void {
    const { status } = response;
    if (isBeforeOutage && status < 500) this.#usual.add(status);
    if (status >= 300 && !this.#usual.has(status)) throw new StatusError(response, request);
  }
}

export function isRateLimit(error: unknown): boolean {
  return error instanceof StatusError && error.status === TOO_MANY_REQUESTS;
}

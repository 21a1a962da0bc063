/** Judges the HTTP response to which a call resolves. */

import type { CallResponse } from '../api/drill-outcome.js';
import { placeOf, UsualPlaces } from './redirects.js';

/** The drill's own calls can use up a rate limit, so this status alone is no sign of damage. */
export const TOO_MANY_REQUESTS = 429;

/** The failure of a call that has got an HTTP response. */
export class StatusError extends Error {
  readonly status: number;
  /** Empty if it is unknown, or has not been read yet. */
  body = '';

  /** @param request which of a call's requests has got the response, if it has several. */
  constructor(response: CallResponse, request?: string) {
    super(`The response${request === undefined ? '' : ` to ${request}`} ${problemOf(response)}`);
    const { status, text, location } = response;
    this.status = status;
    if (typeof text === 'string') this.body = text;
    // The page to which fetch() has followed a redirect adds nothing.
    else if (status >= 300 || location === undefined) void text().then((body) => (this.body = body));
  }
}

function problemOf({ status, location, hasOnlyErrors }: CallResponse): string {
  if (hasOnlyErrors) return 'has GraphQL errors and no data.';
  if (location === undefined) return `has the status ${status}.`;
  const place = placeOf(location);
  return status < 300 ? `was redirected to ${place}.` : `has the status ${status}, and leads to ${place}.`;
}

/**
 * A 5xx is a failure, and so are GraphQL errors without data. So is a 3xx, a 4xx or a redirect, unless a response before
 * the outage had that status and led to that place.
 */
export class Statuses {
  readonly #usual = new Set<number>();
  readonly #places = new UsualPlaces();

  /** The place with `*` for its ids. */
  describe(location: string): string {
    return this.#places.describe(placeOf(location));
  }

  /** Whether a healthy call was redirected to exactly that place. */
  hasLedTo(location: string): boolean {
    return this.#places.hasExactly(placeOf(location));
  }

  /** @throws StatusError */
  check(response: CallResponse, isBeforeOutage: boolean, request?: string): void {
    const { status, location, hasOnlyErrors } = response;
    const place = location === undefined ? undefined : placeOf(location);
    if (isBeforeOutage && status < 500) {
      this.#usual.add(status);
      if (place !== undefined) this.#places.add(place);
    }
    const isNew = (status >= 300 && !this.#usual.has(status)) || (place && !this.#places.has(place));
    if (isNew || hasOnlyErrors) throw new StatusError(response, request);
  }
}

export function isRateLimit(error: unknown): boolean {
  return error instanceof StatusError && error.status === TOO_MANY_REQUESTS;
}

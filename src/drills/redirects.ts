/** Compares where redirects lead, apart from the ids in their paths. */

import { URL } from 'node:url';
import { canonicalHost } from '../kit/routing-rules/hosts.js';
import { groupBy } from './key-patterns.js';

const ANY_ORIGIN = 'http://localhost';

/**
 * The path of a URL, after its host if that is another machine. The query is left out, because it may have secrets.
 * @param base the URL at which a relative one starts.
 */
export function placeOf(location: string, base: string = ANY_ORIGIN): string {
  if (!URL.canParse(location, base)) return '/';
  const { hostname, pathname } = new URL(location, base);
  const host = canonicalHost(hostname) === 'localhost' ? '' : `//${hostname}`;
  return host + (pathname.replace(/\/$/, '') || '/');
}

/** A form may be sent elsewhere than it is shown, as that of `/session/new` is to `/session`. */
export function isPageOfLogin(place: string, login: URL): boolean {
  const target = placeOf(login.href);
  return place === target || place === `${target}/new` || /\b(?:log|sign)[-_]?in$/i.test(place);
}

/** Where healthy calls were redirected to. */
export class UsualPlaces {
  readonly #places = new Set<string>();

  add(place: string): void {
    this.#places.add(place);
  }

  hasExactly(place: string): boolean {
    return this.#places.has(place);
  }

  has(place: string): boolean {
    const parts = place.split('/');
    const usual = this.#partsLike(parts);
    return usual.length > 0 && parts.every((part, index) => fits(part, usual[index] as string[]));
  }

  /** The place with `*` for each part that differs among healthy calls. */
  describe(place: string): string {
    const parts = place.split('/');
    const usual = this.#partsLike(parts);
    return parts.map((part, index) => ((usual[index]?.length ?? 0) > 1 ? '*' : part)).join('/');
  }

  /** For each position, the parts of the usual places that have as many. */
  #partsLike({ length }: readonly string[]): string[][] {
    const split = [...this.#places].map((place) => place.split('/'));
    const like = groupBy(split, (parts) => parts.length).get(length) ?? [];
    return like[0]?.map((_, index) => [...new Set(like.map((parts) => parts[index] as string))]) ?? [];
  }
}

function fits(part: string, usual: readonly string[]): boolean {
  if (usual.includes(part)) return true;
  const haveDigits = usual.every((one) => /\d/.test(one));
  // An id that lasts as long as a session changes with the next login.
  if (usual.length === 1) return haveDigits && /\d/.test(part);
  // A word among such ids is another page, as `/orders/new` is beside `/orders/17`.
  return !(haveDigits && /^[a-z_-]*$/.test(part) && usual.every(({ length }) => length !== part.length));
}

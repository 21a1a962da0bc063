/** What a TLS client of the cluster may be given; PEM texts. */
import type { Identity } from './certificate.js';

export interface TlsMaterial {
  /** Who vouches for the nodes. */
  readonly ca: string;
  /** A certificate that the nodes accept, with its key. */
  readonly cert: string;
  readonly key: string;
}

/** Null without TLS. */
export function tlsMaterialOf(identity: Identity | null): TlsMaterial | null {
  return identity === null ? null : { ca: identity.cert, cert: identity.cert, key: identity.key };
}

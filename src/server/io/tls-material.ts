/** The PEM certificates and key for a TLS client of the cluster. */
import type { TlsIdentity } from './certificate.js';

export interface TlsMaterial {
  /** The CA certificate with which clients verify the nodes, in PEM format. */
  readonly ca: string;
  /** A client certificate that the nodes accept. `key` is its private key. */
  readonly cert: string;
  readonly key: string;
}

/** The client's TLS material for this certificate; null without TLS. */
export function tlsMaterialOf(identity: TlsIdentity | null): TlsMaterial | null {
  return identity === null ? null : { ca: identity.cert, cert: identity.cert, key: identity.key };
}

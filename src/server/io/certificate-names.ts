/** The names in a client certificate, for tls-auth-clients-user. */
import type { TLSSocket } from 'node:tls';
import { type ByteString, toByteString } from '../resp/byte-string.js';

const URI = 'URI:';

/** @param field the value of tls-auth-clients-user. @returns no names for an unverified certificate. */
export function certificateNamesOf(socket: TLSSocket, field: string): ByteString[] {
  if (field === 'off' || !socket.authorized) return [];
  const { subject, subjectaltname = '' } = socket.getPeerCertificate();
  if (field === 'CN') return [subject?.CN ?? []].flat().slice(0, 1).map(toByteString);
  // Node.js writes a name that has a comma or a quote as JSON, with the comma escaped.
  return subjectaltname
    .split(', ')
    .filter((name) => name.startsWith(URI))
    .map((name) => name.slice(URI.length))
    .map((name) => (name.startsWith('"') ? (JSON.parse(name) as string) : name));
}

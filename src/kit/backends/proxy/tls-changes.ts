/**
 * Refuses CONFIG SET of TLS directives on real servers. Clients make their TLS handshake with the relay, so a
 * change of the server's TLS settings would not reach them.
 */
import type { ByteString } from '../../../server/resp/byte-string.js';
import { ErrorReply } from '../../../server/resp/reply.js';

const OF_HANDSHAKE =
  /^tls-(cert-file|key-file|ca-cert-(file|dir)|auth-clients|protocols|ciphers|ciphersuites)$/i;

export function refusalOfTlsChange(argv: readonly ByteString[]): ErrorReply | null {
  if (argv[0]?.toLowerCase() !== 'config' || argv[1]?.toLowerCase() !== 'set') return null;
  const name = argv.find((word, index) => index % 2 === 0 && OF_HANDSHAKE.test(word));
  if (name === undefined) return null;
  return new ErrorReply(
    `ERR redis-test-cluster cannot change ${name} on a real server, because clients connect to its relay. Set it in the option config, or use built-in nodes.`,
  );
}

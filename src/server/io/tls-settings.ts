/** Turns a node's tls-* directives into socket options (tls.c in Redis). */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  type ConnectionOptions,
  createSecureContext,
  DEFAULT_CIPHERS,
  type SecureContextOptions,
  type SecureVersion,
  type TLSSocket,
  type TlsOptions,
} from 'node:tls';
import type { Config } from '../config/config.js';
import { fromByteString } from '../resp/byte-string.js';
import type { TlsIdentity } from './certificate.js';
import { strerror } from './strerror.js';

export interface TlsSettings {
  /** The options for accepted sockets. Listeners notice when this is replaced. */
  server: TlsOptions;
  /** The options for connections to other nodes. */
  readonly client: ConnectionOptions;
  /** False if the client presented an optional certificate that cannot be verified. */
  isWelcome(socket: TLSSocket): boolean;
}

const VERSIONS: readonly SecureVersion[] = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'];
const DEFAULT_VERSIONS = ['TLSv1.2', 'TLSv1.3'];

/** Why TLS cannot be configured, as Redis logs it. */
class TlsProblem extends Error {}

/**
 * @param generated the certificate and key to use where the directives name no files.
 * @throws TlsProblem when a file or a directive is missing or wrong.
 */
export function tlsSettingsOf(values: Config['values'], generated: TlsIdentity | null): TlsSettings {
  const file = (path: string): Buffer | undefined => (path === '' ? undefined : read(path, path));
  const ca = authoritiesOf(values) ?? generated?.cert;
  const cert = certificateOf(values['tls-cert-file']) ?? generated?.cert;
  const key = keyOf(values['tls-key-file'], values['tls-key-file-pass']) ?? generated?.key;
  if (cert === undefined) throw new TlsProblem('No tls-cert-file configured!');
  if (key === undefined) throw new TlsProblem('No tls-key-file configured!');
  const needsAuthorities =
    values['tls-auth-clients'] !== 'no' || values['tls-cluster'] || values['tls-replication'];
  if (needsAuthorities && ca === undefined)
    throw new TlsProblem(
      'Either tls-ca-cert-file or tls-ca-cert-dir must be specified when tls-cluster, tls-replication or tls-auth-clients are enabled!',
    );
  const [minVersion, maxVersion] = versionsOf(values['tls-protocols']);
  const ciphers = ciphersOf(values);
  const shared = { ca, minVersion, maxVersion, ...(ciphers === '' ? {} : { ciphers }) };
  const authentication = values['tls-auth-clients'];
  const dhparam = file(values['tls-dh-params-file']);
  const passphrase = fromByteString(values['tls-key-file-pass']);
  const own = { cert, key, ...(passphrase === '' ? {} : { passphrase }) };
  const clientCert = certificateOf(values['tls-client-cert-file']);
  const clientPassphrase = fromByteString(values['tls-client-key-file-pass']);
  const asClient =
    clientCert === undefined
      ? own
      : {
          cert: clientCert,
          key: keyOf(values['tls-client-key-file'], values['tls-client-key-file-pass']),
          ...(clientPassphrase === '' ? {} : { passphrase: clientPassphrase }),
        };
  return {
    server: {
      ...shared,
      ...own,
      ...(dhparam === undefined ? {} : { dhparam }),
      honorCipherOrder: values['tls-prefer-server-ciphers'],
      requestCert: authentication !== 'no',
      rejectUnauthorized: authentication === 'yes',
    },
    // Redis verifies the peer's certificate chain, but not its host name.
    client: { ...shared, ...asClient, checkServerIdentity: () => undefined },
    isWelcome: (socket) =>
      authentication !== 'optional' ||
      socket.authorized ||
      Object.keys(socket.getPeerCertificate()).length === 0,
  };
}

/** @returns null if the directives are unusable, after passing the reason to `warn`. */
export function usableTlsSettingsOf(
  values: Config['values'],
  generated: TlsIdentity | null,
  warn: (problem: string) => void,
): TlsSettings | null {
  try {
    const settings = tlsSettingsOf(values, generated);
    // Each file may be valid while the key belongs to another certificate.
    for (const side of [settings.server, settings.client]) createSecureContext(side);
    return settings;
  } catch (error) {
    warn(error instanceof Error ? error.message : String(error));
    return null;
  }
}

/** Calls `load` when CONFIG SET changes a tls-* directive, and refuses that command if it returns false. */
export function reloadTlsOnConfigSet(config: Config, load: () => boolean): void {
  config.onChange((names) => {
    const name = [...names].find((each) => each.startsWith('tls-'));
    if (name === undefined || load()) return undefined;
    return { name, refused: 'Unable to update TLS configuration. Check server logs.' };
  });
}

/**
 * Node.js has one cipher list for all versions of TLS, and turns the older ones off if it has only suites of
 * TLS 1.3.
 */
function ciphersOf({ 'tls-ciphersuites': suites, 'tls-ciphers': older }: Config['values']): string {
  if (suites === '') return older;
  const isSuite = (name: string): boolean => name.startsWith('TLS_');
  if (!suites.split(':').some(isSuite)) throw new TlsProblem(`Failed to configure ciphersuites: ${suites}`);
  const usual = DEFAULT_CIPHERS.split(':').filter((name) => !isSuite(name));
  return `${suites}:${older || usual.join(':')}`;
}

function versionsOf(protocols: string): [SecureVersion, SecureVersion] {
  const named = protocols === '' ? DEFAULT_VERSIONS : protocols.split(' ');
  const places = named.map((name) =>
    VERSIONS.findIndex((version) => version.toLowerCase() === name.toLowerCase()),
  );
  if (places.includes(-1))
    throw new TlsProblem(
      "Invalid tls-protocols specified. Use a combination of 'TLSv1', 'TLSv1.1', 'TLSv1.2' and 'TLSv1.3'.",
    );
  return [VERSIONS[Math.min(...places)] ?? 'TLSv1.2', VERSIONS[Math.max(...places)] ?? 'TLSv1.3'];
}

/** @param what names the file in the error message. */
function read(path: string, what: string): Buffer {
  try {
    return readFileSync(fromByteString(path));
  } catch (error) {
    throw new TlsProblem(`Failed to load ${what}: ${strerror(error)}`, { cause: error });
  }
}

function certificateOf(path: string): Buffer | undefined {
  if (path === '') return undefined;
  const cert = read(path, `certificate: ${path}`);
  check({ cert }, `certificate: ${path}`);
  return cert;
}

function keyOf(path: string, passphrase: string): Buffer | undefined {
  if (path === '') return undefined;
  const key = read(path, `private key: ${path}`);
  check(
    { key, ...(passphrase === '' ? {} : { passphrase: fromByteString(passphrase) }) },
    `private key: ${path}`,
  );
  return key;
}

function check(options: SecureContextOptions, what: string): void {
  try {
    createSecureContext(options);
  } catch (error) {
    throw new TlsProblem(`Failed to load ${what}: ${(error as Error).message}`, { cause: error });
  }
}

/** The names that `openssl rehash` gives certificates in a folder: OpenSSL finds no others. */
const HASHED_NAME = /^[0-9a-f]{8}\.\d+$/;

function authoritiesOf(values: Config['values']): Buffer[] | undefined {
  const { 'tls-ca-cert-file': path, 'tls-ca-cert-dir': directory } = values;
  if (path === '' && directory === '') return undefined;
  const what = 'CA certificate(s) file/directory';
  const found = path === '' ? [] : [read(path, `${what}: ${path}`)];
  if (directory === '') return found;
  try {
    const folder = fromByteString(directory);
    const names = readdirSync(folder).filter((name) => HASHED_NAME.test(name));
    return [...found, ...names.map((name) => readFileSync(join(folder, name)))];
  } catch (error) {
    throw new TlsProblem(`Failed to load ${what}: ${directory}: ${strerror(error)}`, { cause: error });
  }
}

/** A self-signed X.509 certificate (RFC 5280), for nodes that use TLS without a configured one. */
import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { isIP } from 'node:net';
import { parseIpv4, parseIpv6 } from '../structures/ip-address.js';

/** A certificate and its private key, in PEM format. */
export interface TlsIdentity {
  readonly cert: string;
  readonly key: string;
}

const SEQUENCE = 0x30;
const SET = 0x31;
const OID = {
  commonName: [0x55, 0x04, 0x03],
  subjectAltName: [0x55, 0x1d, 0x11],
  basicConstraints: [0x55, 0x1d, 0x13],
  ecdsaWithSha256: [0x2a, 0x86, 0x48, 0xce, 0x3d, 0x04, 0x03, 0x02],
} as const;
const DAY_MS = 86_400_000;
const LIFE_DAYS = 3650;
const AUTHORITY_NAME = 'redis-test-cluster';
const LINE = /.{1,64}/g;

/**
 * @param hosts the addresses and names to certify.
 * @param nowMs wall-clock time; the certificate is valid from the day before, for ten years.
 */
export function createCertificate(hosts: readonly string[], nowMs: number): TlsIdentity {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
  return {
    cert: signCertificate(privateKey, AUTHORITY_NAME, [authority(), alternativeNames(hosts)], nowMs),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}

/** A certificate for other hosts with the same key. Clients that trust `issuer` accept it. */
export function issueCertificate(issuer: TlsIdentity, hosts: readonly string[], nowMs: number): string {
  return signCertificate(
    createPrivateKey(issuer.key),
    `${AUTHORITY_NAME} node`,
    [alternativeNames(hosts)],
    nowMs,
  );
}

function signCertificate(
  privateKey: KeyObject,
  subject: string,
  extensions: readonly Buffer[],
  nowMs: number,
): string {
  const nameOf = (text: string): Buffer =>
    node(SEQUENCE, node(SET, node(SEQUENCE, objectId(OID.commonName), utf8(text))));
  const algorithm = node(SEQUENCE, objectId(OID.ecdsaWithSha256));
  const validity = node(SEQUENCE, utcTime(nowMs - DAY_MS), utcTime(nowMs + LIFE_DAYS * DAY_MS));
  const contents = node(
    SEQUENCE,
    node(0xa0, integer(2)),
    integer(subject === AUTHORITY_NAME ? 1 : 2),
    algorithm,
    nameOf(AUTHORITY_NAME),
    validity,
    nameOf(subject),
    createPublicKey(privateKey).export({ type: 'spki', format: 'der' }),
    node(0xa3, node(SEQUENCE, ...extensions)),
  );
  const signature = sign('sha256', contents, privateKey);
  const certificate = node(SEQUENCE, contents, algorithm, node(0x03, Buffer.from([0]), signature));
  const lines = certificate.toString('base64').match(LINE)!.join('\n');
  return `-----BEGIN CERTIFICATE-----\n${lines}\n-----END CERTIFICATE-----\n`;
}

function authority(): Buffer {
  const isAuthority = node(SEQUENCE, node(0x01, Buffer.from([0xff])));
  return node(
    SEQUENCE,
    objectId(OID.basicConstraints),
    node(0x01, Buffer.from([0xff])),
    node(0x04, isAuthority),
  );
}

function alternativeNames(hosts: readonly string[]): Buffer {
  const names = hosts.map((host) =>
    isIP(host) === 0 ? node(0x82, Buffer.from(host, 'latin1')) : node(0x87, addressBytes(host)),
  );
  return node(SEQUENCE, objectId(OID.subjectAltName), node(0x04, node(SEQUENCE, ...names)));
}

function addressBytes(ip: string): Buffer {
  return Buffer.from(parseIpv4(ip) ?? (parseIpv6(ip) ?? []).flatMap((group) => [group >> 8, group & 0xff]));
}

/** One element in DER: tag, length, contents. */
function node(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const contents = Buffer.concat(parts);
  const { length } = contents;
  const head =
    length < 0x80
      ? [tag, length]
      : length < 0x100
        ? [tag, 0x81, length]
        : [tag, 0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from(head), contents]);
}

function integer(value: number): Buffer {
  return node(0x02, Buffer.from([value]));
}

function objectId(bytes: readonly number[]): Buffer {
  return node(0x06, Buffer.from(bytes));
}

function utf8(text: string): Buffer {
  return node(0x0c, Buffer.from(text));
}

/** YYMMDDhhmmssZ, for years before 2050. */
function utcTime(atMs: number): Buffer {
  const digits = new Date(atMs).toISOString().replace(/\D/g, '').slice(2, 14);
  return node(0x17, Buffer.from(`${digits}Z`));
}

// Extra checks of single directives. Each returns Redis's error text, or null.

import { isValidAuxField } from '../releases/field-text.js';
import type { RedisVersion } from '../releases/releases.js';
import { since } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import { parseIpv4, parseIpv6 } from '../structures/ip-address.js';

const HOSTNAME_LIMIT = 256;

export function validateHostname(hostname: ByteString): string | null {
  if (hostname.length >= HOSTNAME_LIMIT) return `Hostnames must be less than ${HOSTNAME_LIMIT} characters`;
  return /^[A-Za-z0-9.-]*$/.test(hostname)
    ? null
    : 'Hostnames may only contain alphanumeric characters, hyphens or dots';
}

export function validateNodename(nodename: ByteString, version: RedisVersion): string | null {
  return isValidAuxField(nodename, version) ? null : 'Announced human node name contained invalid character';
}

const IP_LENGTH_LIMIT = 46;
const checksAnnouncedText = since({ valkey: '9.1.0' });
const announcesHostnames = since({ redis: '8.8.0' });
const checksAnnouncedIp = since({ redis: '8.6.0' });

export function validateAnnouncedIp(address: ByteString, version: RedisVersion): string | null {
  if (checksAnnouncedText(version)) {
    if (address.length >= IP_LENGTH_LIMIT) return 'cluster-announce-ip is too long';
    return isValidAuxField(address, version) ? null : 'cluster-announce-ip contains invalid character';
  }
  if (!checksAnnouncedIp(version) || address === '') return null;
  if (parseIpv4(address) !== null || parseIpv6(address) !== null) return null;
  if (!announcesHostnames(version)) return 'Cluster announce IP must be a valid IPv4 or IPv6 address';
  return address.length < IP_LENGTH_LIMIT
    ? validateHostname(address)
    : `Hostnames for cluster-announce-ip must be less than ${IP_LENGTH_LIMIT} characters`;
}

export function validateIpv4(address: ByteString): string | null {
  return address === '' || parseIpv4(address) !== null ? null : 'Invalid IPv4 address';
}

export function validateIpv6(address: ByteString): string | null {
  return address === '' || parseIpv6(address) !== null ? null : 'Invalid IPv6 address';
}

export function validateDbFile(name: ByteString): string | null {
  return isBaseName(name) ? null : "dbfilename can't be a path, just a filename";
}

export function validateAofFile(name: ByteString): string | null {
  if (name === '') return "appendfilename can't be empty";
  return isBaseName(name) ? null : "appendfilename can't be a path, just a filename";
}

export function validateAofDirectory(name: ByteString): string | null {
  if (name === '') return "appenddirname can't be empty";
  return isBaseName(name) ? null : "appenddirname can't be a path, just a dirname";
}

const KNOWN_LOCALES = ['', 'C', 'POSIX', 'C.UTF-8', 'C.utf8'];

/** Accepts only the C and POSIX locales and '', since SORT compares bytes here. */
export function validateLocale(locale: ByteString): string | null {
  return KNOWN_LOCALES.includes(locale) ? null : 'Invalid locale name';
}

const TITLE_VARIABLES = [
  'title',
  'listen-addr',
  'server-mode',
  'port',
  'tls-port',
  'unixsocket',
  'config-file',
];
const MAY_BE_EMPTY = ['title', 'unixsocket', 'server-mode'];

export function validateProcTitleTemplate(template: ByteString): string | null {
  const refused = 'template format is invalid or contains unknown variables';
  let expanded = '';
  for (let rest = template; rest !== ''; ) {
    const start = rest.indexOf('{');
    if (start < 0) {
      expanded += rest;
      break;
    }
    expanded += rest.slice(0, start);
    if (rest[start + 1] === '{') {
      expanded += '{';
      rest = rest.slice(start + 2);
      continue;
    }
    const end = rest.indexOf('}', start);
    const variable = rest.slice(start + 1, end);
    if (end < 0 || !TITLE_VARIABLES.includes(variable)) return refused;
    if (!MAY_BE_EMPTY.includes(variable)) expanded += variable;
    rest = rest.slice(end + 1);
  }
  return expanded.replace(/^ +| +$/g, '') === '' ? refused : null;
}

function isBaseName(name: ByteString): boolean {
  return !/[/\\]/.test(name);
}

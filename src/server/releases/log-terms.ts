/** Adapts log lines about masters and replicas to the terms of Redis or Valkey. */

import { asLoggedBefore72, type LoggedLine } from './log-before-72.js';
import type { RedisVersion } from './releases.js';
import { inValkey, until } from './since.js';

const IN_VALKEY: Readonly<Record<string, string>> = {
  MASTER: 'PRIMARY',
  Master: 'Primary',
  master: 'primary',
  'redis.conf': 'valkey.conf',
};
/**
 * Matches a word that Valkey replaces, unless it is part of a name or an address. Also matches quoted text,
 * such as a client or another server's error, so that this text is skipped.
 */
const QUOTE_OR_WORD = / '[^']*'|: -.*|(?<=^| )(?:MASTER|[Mm]aster|redis\.conf)(?=[.,:]*(?: |$))/gs;

export function adaptLogTerms(version: RedisVersion, line: string): string {
  return inValkey(version) ? line.replace(QUOTE_OR_WORD, (found) => IN_VALKEY[found] ?? found) : line;
}

const isBefore72 = until('7.2');

/** Writes a line with the level and the words that it has in that release. */
export function logAsRelease(
  version: RedisVersion,
  host: { log(level: LoggedLine['level'], text: string): void },
  written: LoggedLine,
): void {
  const line = isBefore72(version) ? asLoggedBefore72(written) : written;
  if (line !== null) host.log(line.level, adaptLogTerms(version, line.text));
}

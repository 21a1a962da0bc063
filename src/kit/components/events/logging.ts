/** Where the nodes' log lines go: nowhere by default, to `onLog`, or to standard error when an environment variable asks for them. */

import type { LogLine } from '../../../api/types/events.js';
import { escapeControlCharacters } from '../../../base/arguments.js';
import { readEnvVariable } from '../../../base/environment.js';
import { ownValue } from '../../../base/own-values.js';
import { redactText } from '../../../base/secrets.js';
import { closestSpelling } from '../../../base/spelling.js';
import type { LogLevel } from '../../../server/node/node-host.js';
import { fromByteString } from '../../../server/resp/byte-string.js';

export type LogListener = (line: LogLine) => void;

/** What a node logged, as one line of text without secrets. */
export function redactedLogLine(line: string): string {
  return escapeControlCharacters(redactText(decodeIfUtf8(line)).trim());
}

/** Decodes the bytes of clients as UTF-8. A string that is not UTF-8, or is decoded already, stays as it is. */
export function decodeIfUtf8(line: string): string {
  const text = NOT_BYTES.test(line) ? line : fromByteString(line);
  return text.includes('\uFFFD') ? line : text;
}

const NOT_BYTES = /[^\0-\xff]/;

/** Set to debug, verbose, notice or warning to see the nodes' logs on standard error. */
export const LOG_VARIABLE = 'REDIS_TEST_CLUSTER_LOG';

const LEVELS: readonly LogLevel[] = ['debug', 'verbose', 'notice', 'warning'];
const OTHER_NAMES: Readonly<Record<string, LogLevel>> = { info: 'notice', warn: 'warning', error: 'warning' };
/** The marks redis-server puts before its lines. */
const MARKS: Readonly<Record<LogLevel, string>> = { debug: '.', verbose: '-', notice: '*', warning: '#' };

/** The listener that REDIS_TEST_CLUSTER_LOG asks for; null when it is not set. Any other value, such as `1`, shows everything. */
export function logListenerOfEnvironment(): LogListener | null {
  const wanted = readEnvVariable(LOG_VARIABLE)?.toLowerCase();
  if (wanted === undefined || wanted === 'nothing' || wanted === 'none') return null;
  const threshold = LEVELS.indexOf(
    (ownValue(OTHER_NAMES, wanted) ?? closestSpelling(wanted, LEVELS)) as LogLevel,
  );
  return (line) => {
    if (LEVELS.indexOf(line.level) >= threshold) process.stderr.write(`${formatLogLine(line)}\n`);
  };
}

export function formatLogLine(line: LogLine): string {
  return `${new Date(line.atMs).toISOString()} ${line.node} ${MARKS[line.level]} ${line.text}`;
}

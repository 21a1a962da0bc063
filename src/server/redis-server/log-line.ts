/** Formats a log line according to Valkey's log-format and log-timestamp-format. Redis has only the legacy formats. */
import { escapeControlCharacters } from '../../base/arguments.js';
import type { ConfigValues } from '../config/config.js';
import type { LogLevel } from '../node/node-host.js';

export type LogFormat = Pick<ConfigValues, 'log-format' | 'log-timestamp-format'>;

export interface LogEntry {
  readonly pid: number;
  readonly role: keyof typeof ROLES;
  readonly at: Date;
  readonly level: LogLevel;
  readonly message: string;
}

const ROLES = { X: 'sentinel', C: 'RDB/AOF', S: 'replica', M: 'primary' } as const;
const SIGNS: Readonly<Record<LogLevel, string>> = { debug: '.', verbose: '-', notice: '*', warning: '#' };
const CRASH_BANNER = /^\n\n=== \w+ BUG REPORT START: [\w &]+ ===$/;
const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

export function logLine({ pid, role, at, level, message }: LogEntry, format: LogFormat): string {
  const timestamp = timestampOf(at, format['log-timestamp-format']);
  if (format['log-format'] === 'legacy')
    return `${pid}:${role} ${timestamp} ${SIGNS[level]} ${oneLine(message)}`;
  const word = level === 'verbose' ? 'info' : level;
  if (format['log-format'] === 'json')
    return JSON.stringify({ pid, role: ROLES[role], timestamp, level: word, message });
  const quotable = message.replaceAll('"', "'").replace(/[\r\n]/g, ' ');
  return `pid=${pid} role=${ROLES[role]} timestamp="${timestamp}" level=${word} message="${quotable}"`;
}

/**
 * Escapes line breaks and other ASCII control characters except tabs, so that text from a client cannot forge
 * a log line. Higher bytes may be UTF-8, and stay. The crash banner keeps its line breaks.
 */
function oneLine(message: string): string {
  return CRASH_BANNER.test(message)
    ? message
    : message.replace(/[^\t -~\x80-\uffff]/g, escapeControlCharacters);
}

/** `22 Nov 2026 14:03:07.004` or `2026-11-22T14:03:07.004+01:00`, in local time; or Unix milliseconds. */
function timestampOf(at: Date, format: LogFormat['log-timestamp-format']): string {
  if (format === 'milliseconds') return String(at.getTime());
  const two = (number: number): string => String(number).padStart(2, '0');
  const fraction = String(at.getMilliseconds()).padStart(3, '0');
  const time = `${two(at.getHours())}:${two(at.getMinutes())}:${two(at.getSeconds())}.${fraction}`;
  if (format === 'legacy') return `${two(at.getDate())} ${MONTHS[at.getMonth()]} ${at.getFullYear()} ${time}`;
  const minutes = Math.abs(at.getTimezoneOffset());
  const zone = `${at.getTimezoneOffset() > 0 ? '-' : '+'}${two(Math.floor(minutes / 60))}:${two(minutes % 60)}`;
  return `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())}T${time}${zone}`;
}

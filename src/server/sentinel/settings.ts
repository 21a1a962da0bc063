/** The settings that apply to a whole Sentinel, as opposed to one monitored primary. */
import { keywordOf } from '../commands/keywords.js';

/** SENTINEL CONFIG can change most of these directives. An empty string or 0 means not set. */
export class SentinelSettings {
  resolveHostnames = false;
  announceHostnames = false;
  announceIp = '';
  announcePort = 0;
  /** The credentials for other Sentinels. */
  user = '';
  password = '';
  denyScriptsReconfig = true;
  /** For each lower-case hostname that is left to real DNS, the IP address that its last connection reached. */
  readonly resolved = new Map<string, string>();
}

/** The default periods in milliseconds, with the names and order of SENTINEL DEBUG. */
export const DEFAULT_PERIODS = {
  'info-period': 10_000,
  'ping-period': 1000,
  'ask-period': 1000,
  'publish-period': 2000,
  'default-down-after': 30_000,
  'default-failover-timeout': 180_000,
  'tilt-trigger': 2000,
  'tilt-period': 30_000,
  'slave-reconf-timeout': 10_000,
  'min-link-reconnect-period': 15_000,
  'election-timeout': 10_000,
  'script-max-runtime': 60_000,
  'script-retry-delay': 30_000,
};

export type Periods = typeof DEFAULT_PERIODS;

export function parseYesNo(word: string): boolean | null {
  const lower = keywordOf(word);
  return lower === 'yes' || lower === 'no' ? lower === 'yes' : null;
}

/** The leading integer of a text, or 0, as atoi() reads it. */
export function leadingInteger(text: string | undefined): number {
  return Number.parseInt(text?.slice(0, 20) ?? '', 10) || 0;
}

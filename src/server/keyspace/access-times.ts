/**
 * The last access time or access frequency of a key, for OBJECT IDLETIME, OBJECT FREQ and eviction. Each entry stores one
 * number, like the 24-bit LRU field of a Redis object. https://redis.io/docs/latest/develop/reference/eviction/
 */
import type { Random } from '../time/random.js';

/** How the LFU counter grows and decays: maxmemory-policy, lfu-log-factor, lfu-decay-time. */
export interface AccessPolicy {
  readonly kind: 'lru' | 'lfu';
  /** Only a change counts as a use (the LRM policies). */
  readonly onlyChanges?: boolean;
  readonly lfuLogFactor: number;
  readonly lfuDecayMinutes: number;
}

/** The LFU counter of a new key, so that it is not evicted first (LFU_INIT_VAL). */
const NEW_KEY_FREQUENCY = 5;
const MAX_FREQUENCY = 255;

const SECOND_MS = 1000;
const MINUTE_MS = 60_000;

/** An LFU access field is minute * 256 + counter. An LRU one is the Unix second. */
const FREQUENCY_STEP = 256;

/** The access field of a new key. */
export function initialAccess(kind: AccessPolicy['kind'], nowMs: number): number {
  if (kind === 'lru') return Math.floor(nowMs / SECOND_MS);
  return Math.floor(nowMs / MINUTE_MS) * FREQUENCY_STEP + NEW_KEY_FREQUENCY;
}

/** The access field for a given LFU counter. */
export function accessWithFrequency(frequency: number, nowMs: number): number {
  return Math.floor(nowMs / MINUTE_MS) * FREQUENCY_STEP + frequency;
}

/** The access field after one more access. */
export function accessAfterUse(access: number, nowMs: number, policy: AccessPolicy, random: Random): number {
  if (policy.kind === 'lru') return Math.floor(nowMs / SECOND_MS);
  const frequency = raised(frequencyOf(access, nowMs, policy), policy, random);
  return Math.floor(nowMs / MINUTE_MS) * FREQUENCY_STEP + frequency;
}

/** Whole seconds since the last use, for LRU. */
export function idleSecondsOf(access: number, nowMs: number): number {
  return Math.max(0, Math.floor(nowMs / SECOND_MS) - access);
}

/** The LFU counter, 0 to 255, after decay up to now. */
export function frequencyOf(access: number, nowMs: number, policy: AccessPolicy): number {
  const counter = access % FREQUENCY_STEP;
  if (policy.lfuDecayMinutes === 0) return counter;
  const minutes = Math.floor(nowMs / MINUTE_MS) - Math.floor(access / FREQUENCY_STEP);
  return Math.max(0, counter - Math.floor(minutes / policy.lfuDecayMinutes));
}

/** Maybe increments the LFU counter. It is logarithmic: the higher it is, the less likely it grows. */
function raised(counter: number, policy: AccessPolicy, random: Random): number {
  if (counter >= MAX_FREQUENCY) return MAX_FREQUENCY;
  const base = Math.max(0, counter - NEW_KEY_FREQUENCY);
  return random.fraction() < 1 / (base * policy.lfuLogFactor + 1) ? counter + 1 : counter;
}

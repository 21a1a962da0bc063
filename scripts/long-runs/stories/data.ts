/** The slots that stories migrate and probe: one of each initial master. */
import { slotForKey } from '../../../fixtures/keys.js';

export interface WatchedSlot {
  readonly slot: number;
  /** Two keys that stories write. */
  readonly keys: readonly [string, string];
  readonly missingKey: string;
  readonly channel: string;
}

export const WATCHED_SLOTS: readonly WatchedSlot[] = ['b', 'c', 'a'].map((tag) => ({
  slot: slotForKey(tag),
  keys: [`{${tag}}1`, `{${tag}}2`],
  missingKey: `{${tag}}missing`,
  channel: `{${tag}}news`,
}));

/** What the clients met on a cluster of Redis 7.2. record.ts writes it. */
import { readFileSync } from 'node:fs';
import type { Cell } from './observe.js';

export const RECORDING = 'test/operations/recording.json';

export type RecordedCell = Cell & { readonly seen: Record<string, boolean> };

export function recordedCells(): RecordedCell[] {
  return JSON.parse(readFileSync(RECORDING, 'utf8'));
}

/** The errors and delays that clients saw on a real cluster of Redis 7.2. record.ts writes the recording. */
import { readFileSync } from 'node:fs';
import type { Cell } from './observe.js';

export const RECORDING = 'test/operations/recording.json';

export type RecordedCell = Cell & { readonly seen: Record<string, boolean> };

export function recordedCells(): RecordedCell[] {
  return JSON.parse(readFileSync(RECORDING, 'utf8'));
}

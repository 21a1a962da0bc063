import { statSync } from 'node:fs';
import { expect, it } from 'vitest';
import { DateHistory } from '../../../src/interception/other-clocks/date-history.js';
import { FileTimes } from '../../../src/interception/other-clocks/file-times.js';

const START_MS = 1_800_000_000_000;
const DATE_MS = START_MS + 60_000;
const { dev, ino } = statSync(import.meta.filename);
const inode = `${dev}:${ino}`;
const READINGS = Array.from({ length: 24 }, (_, index) => index + 1);

/** Writes a file while the date stands still. The thread is paused once, before a reading of the real clock. */
function writeWithPause(pausedReading: number, pauseMs: number) {
  const real = { ms: START_MS + 100, readings: 0 };
  const readRealMs = () => {
    if (++real.readings === pausedReading) real.ms += pauseMs;
    return real.ms;
  };
  const files = new FileTimes(new DateHistory(readRealMs, START_MS), () => DATE_MS - readRealMs());
  files.onWrite(import.meta.filename);
  const stampMs = real.ms;
  const stamps = { atime: stampMs, mtime: stampMs, ctime: stampMs, birthtime: stampMs };
  const readTimeMs = () =>
    stampMs +
    (files.onStat(import.meta.filename, () => ({ kind: 'stat', callers: [] }))(stamps, inode)?.mtime ?? 0);
  return { real, readTimeMs };
}

it.for([1, 5])(
  'a pause of %d ms between two readings of the clock does not change the time of a file',
  (pauseMs) => {
    for (const reading of READINGS) {
      const { real, readTimeMs } = writeWithPause(reading, pauseMs);
      for (let read = 0; read < 5; read++) {
        real.ms += 50;
        expect(readTimeMs(), `with a pause before reading ${reading}`).toBe(DATE_MS);
      }
    }
  },
);

it.for<[string, number, Record<number, number>]>([
  ['no jump', 0, {}],
  ['a jump', 15, { 5: 60_000 }],
  ['a jump in an earlier tick', 0, { 25: 60_000 }],
  ['a round trip', 0, { 5: 3 }],
  ['a sleep of 12 ms', 15, { 5: 12 }],
  ['a jump and a round trip', 5, { 15: 60_000, 5: 60_003 }],
  ['a jump that repeats the one before a reset', 15, { 90: 60_000, 10: 0, 5: 60_000 }],
  ['a reset', 0, { 90: 60_000, 5: 0 }],
])('after %s, another program starts %d ms later, so that its files are new', ([, waitMs, offsetsByAge]) => {
  const history = new DateHistory(() => START_MS, 0);
  for (const [ageMs, offsetMs] of Object.entries(offsetsByAge).reverse())
    history.addOffset(offsetMs, START_MS - Number(ageMs));
  expect(history.msUntilStampsFollow).toBe(waitMs);
});

it('a file that is rewritten right after a reset and the same jump is new', () => {
  const history = new DateHistory(() => START_MS + 5, 0);
  history.addWrite('rates', [START_MS, 60_000]);
  history.addOffset(0, START_MS + 1);
  history.addOffset(60_000, START_MS + 4);
  history.addWrite('rates', [START_MS + 5, 60_000]);
  expect(history.offsetOfFileAt(START_MS + 4, ['rates'], [START_MS + 5, 60_000])).toBe(60_000);
});

it('after the date has caught up, a program starts at once, its file is new, and an earlier file keeps its time', () => {
  const history = new DateHistory(() => START_MS, 0);
  const stampMs = START_MS - 5;
  history.addOffset(-200, START_MS - 50);
  expect(history.offsetOfFileAt(stampMs, ['earlier'], [START_MS, -200])).toBe(-200);
  history.addOffset(0);
  history.backdateCatchUp();
  expect(history.msUntilStampsFollow).toBe(0);
  expect(history.offsetOfFileAt(stampMs, ['new'], [START_MS, 0])).toBe(0);
  expect(history.offsetOfFileAt(stampMs, ['earlier'], [START_MS, 0])).toBe(-200);
});

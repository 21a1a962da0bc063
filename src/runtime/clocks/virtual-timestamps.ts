/** Puts virtual time on what takes no time from the replaced clocks: events, files, the load of the event loop, and other contexts. */
import { realMonotonicMs } from '../natives.js';
import type { Patches, ReplacementLookup } from '../patches.js';
import { watchRealms } from '../sandboxes.js';
import type { JumpingClock } from './clock.js';
import { replaceDate } from './realm-date.js';
import {
  shiftEventTimestamps,
  shiftFileTimes,
  shiftHistograms,
  shiftLoopUtilization,
  shiftPerformanceEntries,
} from './shifted-timestamps.js';

/** So that an event shows the same time at each read. */
const stamps = new WeakMap<object, number>();
/** A context keeps its Date, which shows real time outside. */
const contexts = new WeakSet<object>();

export function patchInternalTimestamps(patches: Patches, clockOf: ReplacementLookup<JumpingClock>): void {
  shiftLoopUtilization(
    patches,
    () => clockOf()?.skippedMs,
    realMonotonicMs,
    () => clockOf()?.blocksMs,
  );
  shiftHistograms(patches, () => clockOf()?.readMonotonicMs() ?? realMonotonicMs());
  shiftPerformanceEntries(patches, (realMs) => clockOf()?.monotonicMsAt(realMs) ?? realMs);
  const onRealm = (realm: typeof globalThis): void => {
    // The runner's sandbox of this file has the virtual Date already.
    if (realm.Object !== Object) replaceDate(realm, (realMs) => clockOf()?.readDateMs() ?? realMs);
  };
  watchRealms(patches, onRealm, contexts);
  shiftFileTimes(patches, () => clockOf()?.readDateMs());
  shiftEventTimestamps(patches, (realMs, event) => {
    const stampMs = stamps.get(event) ?? clockOf()?.monotonicMsAt(realMs) ?? realMs;
    stamps.set(event, stampMs);
    return stampMs;
  });
}

/** Shifts the times that Node.js takes from its internal clock, which cannot be replaced, and puts on events, files and measurements. */
import type { EventLoopUtilization, RecordableHistogram } from 'node:perf_hooks';
import { requireBuiltin } from '../catalogue.js';
import { setEntryTimes } from '../internals/performance.js';
import type { Patches, ReplacementLookup } from '../patches.js';
import type { PatchHandler } from '../registry.js';
import { shiftLoopDelay } from './loop-delay.js';
import type { ClockOffset } from './offset.js';
import { performanceOfNode } from './outside-sandbox.js';

/** Entries of these types get their times from performance.now(). */
const SHIFTED_TYPE = /^(mark|measure|resource)$/;

type Callable = (...args: unknown[]) => unknown;

/** @param now and `readDateMs` are the shifted clocks. */
export function shiftInternalTimestamps(
  patches: Patches,
  offset: ClockOffset,
  now: () => number,
  readDateMs: () => number,
): void {
  shiftEventTimestamps(patches, (realMs) => offset.shifted(realMs));
  shiftFileTimes(patches, readDateMs);
  shiftPerformanceEntries(patches, (realMs) => offset.shifted(realMs));
  patches.replace('performance.nodeTiming.duration', { get: now });
  shiftHistograms(patches, now);
  shiftLoopUtilization(patches, () => offset.ms - offset.bornMs, offset.realNow);
}

export function shiftHistograms(patches: Patches, now: () => number): void {
  const timerify: PatchHandler = (real, self, [measured, options]) => {
    // Node.js checks the arguments.
    const checked = real.call(self, measured, options);
    const { histogram } = Object(options) as { histogram?: RecordableHistogram };
    return histogram === undefined
      ? checked
      : recording(real.call(self, measured) as Callable, histogram, now);
  };
  patches.intercept('performance.timerify', timerify, performanceOfNode());
  patches.intercept('perf_hooks.timerify', timerify);
  patches.intercept('perf_hooks.createHistogram', (real, self, args) => {
    const histogram = real.apply(self, args) as RecordableHistogram;
    let lastMs: number | undefined;
    const recordDelta = (): void => {
      const nowMs = now();
      if (lastMs !== undefined) histogram.record(sampleOf(nowMs - lastMs));
      lastMs = nowMs;
    };
    const { reset: clear } = histogram;
    const reset = (): void => {
      lastMs = undefined;
      clear.call(histogram);
    };
    for (const [name, value] of Object.entries({ recordDelta, reset }))
      Object.defineProperty(histogram, name, { value, writable: true, configurable: true });
    return histogram;
  });
}

/** A histogram takes only positive whole nanoseconds. */
function sampleOf(durationMs: number): number {
  return Math.min(Number.MAX_SAFE_INTEGER, Math.max(1, Math.ceil(durationMs * 1e6)));
}

/** @param shifted gets the time that Node.js has put on an event. */
export function shiftEventTimestamps(
  patches: Patches,
  shifted: (realMs: number, event: object) => number,
): void {
  const EventOfNode = eventOfNode();
  const stampOf = Object.getOwnPropertyDescriptor(EventOfNode.prototype, 'timeStamp')?.get;
  if (stampOf === undefined) return;
  patches.replace(
    'Event.prototype.timeStamp',
    {
      get() {
        return shifted(stampOf.call(this), this);
      },
    },
    EventOfNode,
  );
}

/** A simulated browser replaces the global class, so that of Node.js is taken from one of its events. */
function eventOfNode(): typeof Event {
  let found = Event;
  if ('document' in globalThis) {
    const controller = requireBuiltin('node:util').transferableAbortController();
    controller.signal.addEventListener('abort', (event) => {
      found = event.constructor as typeof Event;
    });
    controller.abort();
  }
  return found;
}

/** Skipped time counts as idle. Otherwise libraries that shed load would refuse every request after a jump. */
export function shiftLoopUtilization(
  patches: Patches,
  skippedMs: ReplacementLookup<number>,
  realNow: () => number,
  blocksMs: ReplacementLookup<readonly number[]> = () => undefined,
): void {
  const utilization: PatchHandler = (real, self, args) => {
    const [first, second] = args as EventLoopUtilization[];
    const byMs = skippedMs();
    const { loopStart } = requireBuiltin('node:perf_hooks').performance.nodeTiming;
    if (second || byMs === undefined || loopStart <= 0) return real.apply(self, args);
    const { idle } = real.call(self) as EventLoopUtilization;
    // Node.js may take its own figure from the replaced process.hrtime().
    const active = realNow() - loopStart - idle;
    return real.call(self, { idle: idle + byMs, active }, first ?? { idle: 0, active: 0 });
  };
  patches.intercept('performance.eventLoopUtilization', utilization, performanceOfNode());
  patches.intercept('perf_hooks.eventLoopUtilization', utilization);
  shiftLoopDelay(patches, skippedMs, blocksMs);
}

export function shiftFileTimes(patches: Patches, readDateMs: ReplacementLookup<number>): void {
  const RealFile = requireBuiltin('node:buffer').File;
  if (RealFile === undefined) return;
  const ShiftedFile: typeof RealFile = new Proxy(RealFile, {
    construct(real, args, target) {
      const [parts, name, options] = args;
      const isDated =
        args.length < 2 || typeof (options ?? {}) !== 'object' || options?.lastModified !== undefined;
      const dated = isDated
        ? args
        : [parts, name, { type: options?.type, endings: options?.endings, lastModified: readDateMs() }];
      return Reflect.construct(real, dated, target === ShiftedFile ? real : target);
    },
  });
  const property = { value: ShiftedFile, writable: true };
  patches.replace('File.prototype.constructor', property, RealFile);
  patches.replace('buffer.File', property);
  // A simulated browser has a class of its own, which reads Date.now().
  if (!('document' in globalThis)) patches.replace('File', property);
}

/** Those of timerify(), HTTP, DNS, sockets and the garbage collector, which reach only an observer. */
export function shiftPerformanceEntries(patches: Patches, shifted: (realMs: number) => number): void {
  const done = new WeakSet<object>();
  const shifting: PatchHandler = (real, self, args) => {
    const entries = real.apply(self, args) as { entryType: string; startTime: number; duration: number }[];
    for (const entry of entries) {
      if (SHIFTED_TYPE.test(entry.entryType) || done.has(entry)) continue;
      done.add(entry);
      const startMs = shifted(entry.startTime);
      setEntryTimes(entry, startMs, shifted(entry.startTime + entry.duration) - startMs);
    }
    return entries;
  };
  patches.intercept('perf_hooks.PerformanceObserverEntryList.prototype.*', shifting);
  patches.intercept('perf_hooks.PerformanceObserver.prototype.takeRecords', shifting);
}

function recording(timed: Callable, histogram: RecordableHistogram, now: () => number): Callable {
  const measure = (run: () => unknown, mayBeAsync: boolean): unknown => {
    const startMs = now();
    const record = (): void => histogram.record(sampleOf(now() - startMs));
    const result = run();
    if (mayBeAsync && typeof Object(result).finally === 'function')
      return (result as Promise<unknown>).finally(record);
    record();
    return result;
  };
  return new Proxy(timed, {
    apply: (target, self, args) => measure(() => Reflect.apply(target, self, args), true),
    construct: (target, args) => measure(() => Reflect.construct(target, args), false) as object,
  });
}

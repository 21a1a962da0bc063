/** The undocumented parts of node:perf_hooks. */

/** An entry keeps its times under symbols, from which toJSON() reads them too: lib/internal/perf/performance_entry.js, 20 to 24. */
export function setEntryTimes(entry: object, startMs: number, durationMs: number): void {
  for (const key of Object.getOwnPropertySymbols(entry)) {
    if (key.description === 'PerformanceEntry.StartTime') Reflect.set(entry, key, startMs);
    if (key.description === 'PerformanceEntry.Duration') Reflect.set(entry, key, durationMs);
  }
}

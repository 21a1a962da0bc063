/** Gives monitorEventLoopDelay() the samples of skipped time. Without any, its mean is NaN, which libraries that shed load take for a blocked loop. */
import type { Histogram } from 'node:perf_hooks';
import { realMonotonicMs } from '../natives.js';
import type { Patches, ReplacementLookup } from '../patches.js';

const NS_PER_MS = 1e6;
const DEFAULT_RESOLUTION_MS = 10;

/** Reads a figure of the real samples, or calls a method of the real histogram. */
type RealPart = (name: string, ...args: unknown[]) => number;

let firstTickMs = 0;

/** After enable() and reset(), a monitor misses any delay until its real timer has ticked once. */
export function isLoopMonitorStarting(): boolean {
  return realMonotonicMs() < firstTickMs;
}

/** @param blocksMs the blocked turns of a clock that does not wait for that tick. */
export function shiftLoopDelay(
  patches: Patches,
  skippedMs: ReplacementLookup<number>,
  blocksMs: ReplacementLookup<readonly number[]>,
): void {
  patches.intercept('perf_hooks.monitorEventLoopDelay', (real, self, args) => {
    const histogram = real.apply(self, args) as Histogram;
    addSamples(histogram, Object(args[0]).resolution ?? DEFAULT_RESOLUTION_MS, skippedMs, blocksMs);
    return histogram;
  });
}

function addSamples(
  histogram: Histogram,
  resolutionMs: number,
  skippedMs: ReplacementLookup<number>,
  blocksMs: ReplacementLookup<readonly number[]>,
): void {
  // Virtual time under `run` is the second to change this histogram.
  const before = Object.create(Object.getPrototypeOf(histogram), Object.getOwnPropertyDescriptors(histogram));
  const real: RealPart = (name, ...args) => {
    const part = Reflect.get(before, name, histogram);
    return typeof part === 'function' ? part.apply(histogram, args) : part;
  };
  let [isEnabled, idleMs, seenMs] = [false, 0, skippedMs()];
  const countIdle = (): number => {
    const nowMs = skippedMs() ?? seenMs;
    if (isEnabled) idleMs += Math.max(0, (nowMs ?? 0) - (seenMs ?? 0));
    seenMs = nowMs;
    return Math.ceil(idleMs / resolutionMs);
  };
  let [ownBlocksMs, seenBlocks] = [[] as number[], blocksMs()?.length ?? 0];
  /** The blocked turns that are longer than any other sample, which the real timer has therefore missed. */
  const missedNs = (): number[] => {
    const all = blocksMs();
    if (isEnabled) ownBlocksMs = ownBlocksMs.concat(all?.slice(seenBlocks) ?? []);
    seenBlocks = all?.length ?? seenBlocks;
    const longestNs = Math.max(real('max'), resolutionMs * NS_PER_MS);
    return ownBlocksMs
      .map((ms) => Math.round(ms * NS_PER_MS))
      .filter((ns) => ns > longestNs)
      .sort((a, b) => a - b);
  };
  const define = (name: string, descriptor: PropertyDescriptor): void => {
    if (name in before) Object.defineProperty(histogram, name, { ...descriptor, configurable: true });
  };
  for (const name of ['enable', 'disable', 'reset']) {
    const value = (): unknown => {
      countIdle();
      missedNs();
      if (name === 'reset') [idleMs, ownBlocksMs] = [0, []];
      else isEnabled = name === 'enable';
      if (isEnabled) firstTickMs = Math.max(firstTickMs, realMonotonicMs() + resolutionMs + 1);
      return real(name);
    };
    define(name, { value, writable: true });
  }
  for (const figure of ['count', 'min', 'max', 'mean', 'stddev', 'percentile', 'percentiles'] as const)
    for (const name of [figure, `${figure}BigInt`]) {
      const convert = name === figure ? Number : BigInt;
      const read = (percent?: number): unknown => {
        // Node.js checks the argument.
        const [plain, idle, missed] = [real(name, percent), countIdle(), missedNs()];
        if (idle + missed.length === 0) return plain;
        const figures = figuresOf(real, idle, resolutionMs * NS_PER_MS, missed);
        if (figure === 'percentile') return convert(figures.percentile(percent as number));
        if (figure !== 'percentiles') return convert(figures[figure]);
        return new Map(percentsOf(figures.count).map((one) => [one, convert(figures.percentile(one))]));
      };
      define(name, figure === 'percentile' ? { value: read, writable: true } : { get: read });
    }
}

/** Of the real samples, together with `idle` samples of `idleNs` each, which rank lowest, and the sorted `missedNs`, which rank highest. */
function figuresOf(real: RealPart, idle: number, idleNs: number, missedNs: readonly number[]) {
  const taken = real('count');
  const count = taken + idle + missedNs.length;
  const [realMean, deviation] = taken === 0 ? [0, 0] : [real('mean'), real('stddev')];
  const average = (of: (ns: number) => number): number =>
    missedNs.reduce((sum, ns) => sum + of(ns), idle * of(idleNs) + taken * of(realMean)) / count;
  const mean = average((ns) => ns);
  return {
    count,
    min: Math.min(real('min'), idleNs),
    max: missedNs.at(-1) ?? Math.max(real('max'), idleNs),
    mean,
    stddev: Math.sqrt(average((ns) => (ns - mean) ** 2) + (taken / count) * deviation ** 2),
    percentile(percent: number): number {
      const rank = (percent / 100) * count - idle;
      if (rank <= 0) return idleNs;
      return (
        missedNs[Math.ceil(rank) - taken - 1] ??
        Math.max(idleNs, real('percentile', Math.min(100, (100 * rank) / taken)))
      );
    },
  };
}

/** 0, 50, 75 and so on, as Node.js lists them. */
function percentsOf(count: number): number[] {
  return [...Array.from({ length: Math.log2(count) + 1 }, (_, step) => 100 - 100 / 2 ** step), 100];
}

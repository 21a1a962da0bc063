/** Helpers for measurements: CPU time, medians, and waiting for something outside of this process. */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';

/** CPU time of this process so far, all threads, ms. */
export function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** The CPU time of the living threads of a process, to the nanosecond. Linux only. */
export function exactCpuMsOf(pid: number): number {
  const threadMs = (id: string): number =>
    Number.parseInt(readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8'), 10) / 1e6;
  return readdirSync(`/proc/${pid}/task`).reduce((sum, id) => sum + threadMs(id), 0);
}

export interface Cost {
  readonly wallMs: number;
  readonly cpuMs: number;
}

/** What the work costs, in real time and in CPU time of this process. */
export async function costOf(work: () => Promise<unknown> | unknown): Promise<Cost> {
  const cpuBefore = cpuMs();
  const startedAt = performance.now();
  await work();
  return { wallMs: performance.now() - startedAt, cpuMs: cpuMs() - cpuBefore };
}

/** Long enough for V8's background threads to finish compiling what the imports made hot. */
const REST_MS = 300;

/** As costOf(), for a fresh process whose imports are not to be counted. */
export async function costAtRest(work: () => Promise<unknown>): Promise<Cost> {
  await setTimeout(REST_MS);
  return await costOf(work);
}

export async function memoryInUse(): Promise<NodeJS.MemoryUsage> {
  const { gc } = globalThis;
  if (gc === undefined) throw new Error('run with --expose-gc');
  for (let round = 0; round < 4; round++) {
    gc();
    // Closed sockets and servers are released in the next turn of the event loop.
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
  }
  return process.memoryUsage();
}

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((one, other) => one - other);
  const middle = sorted.length >> 1;
  if (sorted.length % 2 === 1) return sorted[middle] ?? Number.NaN;
  return ((sorted[middle - 1] ?? Number.NaN) + (sorted[middle] ?? Number.NaN)) / 2;
}

/** Returns the median wall time and the median CPU time. */
export function medianCost(costs: readonly Cost[]): Cost {
  return {
    wallMs: median(costs.map(({ wallMs }) => wallMs)),
    cpuMs: median(costs.map((cost) => cost.cpuMs)),
  };
}

const POLL_EVERY_MS = 10;

/** Polls until the condition holds. Use it only for real servers, which run in real time. */
export function pollUntil(what: string, condition: () => Promise<boolean>, limitMs: number): Promise<void> {
  const startedAt = performance.now();
  return new Promise((resolve, reject) => {
    let isAsking = false;
    const timer = setInterval(() => {
      if (isAsking) return;
      isAsking = true;
      condition().then(
        (holds) => {
          isAsking = false;
          if (!holds && performance.now() - startedAt < limitMs) return;
          clearInterval(timer);
          if (holds) resolve();
          else reject(new Error(`${what}: not within ${limitMs} ms`));
        },
        (error: unknown) => {
          clearInterval(timer);
          reject(error);
        },
      );
    }, POLL_EVERY_MS);
  });
}

/**
 * Holds the clock during vitest's RPC calls. vi.importActual(), file snapshots and annotations wait for
 * vitest's main process, which no async resource shows.
 */
import { mightVitestBeAwaitingReports } from '../../../runners/vitest-reports.js';
import { vitestWorker } from '../../../runners/vitest-worker.js';
import { realMonotonicMs } from '../../../runtime/natives.js';
import type { Patches } from '../../../runtime/patches.js';
import { currentApplication } from '../context.js';

const CALL = 'a call to vitest';
/** The calls that only report to the main process: the progress of tests, and console output. */
const REPORTS = new Set<string | symbol>(['onTaskUpdate', 'onUserConsoleLog']);
/**
 * For this much real time, unanswered reports hold the clock even if no test seems to await them, because the
 * wait of recordArtifact() can be seen only in a file with our hooks or fixtures. It is below the default
 * `maxHold`, so that a slow reporter or a busy main process does not make the clock run at real speed.
 */
const REPORT_HOLD_MS = 1000;

/** The unanswered reports of this worker, and the real time since which there have been any. */
const reports = { count: 0, sinceMs: 0 };

export function patchVitest(patches: Patches): void {
  const worker = vitestWorker();
  if (worker?.rpc === undefined) return;
  const held = (method: object, hold: (reply: unknown) => Promise<unknown> | undefined): object =>
    new Proxy(method, {
      apply(target, self, args) {
        const reply: unknown = Reflect.apply(target as () => unknown, self, args);
        hold(reply)?.catch(() => undefined);
        return reply;
      },
    });
  const rpc = new Proxy(worker.rpc, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name);
      if (typeof member !== 'function') return member;
      return held(member, REPORTS.has(name) ? holdForReport : holdForCall);
    },
  });
  patches.replace('__vitest_worker__.rpc', { value: rpc, writable: true });
}

function holdForCall(reply: unknown): Promise<unknown> | undefined {
  return currentApplication()?.work.hold(reply, CALL);
}

function holdForReport(reply: unknown): Promise<unknown> | undefined {
  const work = currentApplication()?.work;
  if (work === undefined) return undefined;
  if (reports.count++ === 0) reports.sinceMs = realMonotonicMs();
  const isPending = (): boolean => reports.count > 0;
  const isRecent = (): boolean => realMonotonicMs() - reports.sinceMs < REPORT_HOLD_MS;
  work.holdWhenever(
    reports,
    CALL,
    () => isPending() && (isRecent() || mightVitestBeAwaitingReports()),
    isPending,
  );
  return Promise.resolve(reply).finally(() => reports.count--);
}

/**
 * Tells whether a test of vitest is in annotate() or recordArtifact(). Both wait until the main process has
 * answered all progress reports, which no async resource shows.
 */
import { Patches } from '../runtime/patches.js';
import { perRealm } from '../runtime/realm-state.js';
import { vitestWorker } from './vitest-worker.js';

/** The fields of a file, a suite or a test that tell what it is waiting for. */
interface WaitingTask {
  readonly file?: WaitingTask;
  readonly tasks?: readonly WaitingTask[];
  readonly result?: { readonly state: string };
  /** The test's pending annotations and asynchronous assertions. */
  readonly promises?: readonly unknown[];
}

/** The watched runner, and how many reads of its onTestArtifactRecord() no call has followed yet. */
const artifacts = perRealm(globalThis, 'vitest artifacts', () => ({ runner: {}, openReads: 0 }));

/**
 * Watches for recordArtifact(), which exists from vitest 4 on. It reads a method of the runner to check that
 * the method exists, waits for the progress reports, and then reads the method again to call it.
 */
export function watchArtifactsOf(runner: object): void {
  if (artifacts.runner === runner) return;
  Object.assign(artifacts, { runner, openReads: 0 });
  const record: unknown = Reflect.get(runner, 'onTestArtifactRecord');
  if (typeof record !== 'function') return;
  const call = (...args: unknown[]): unknown => {
    artifacts.openReads = Math.max(0, artifacts.openReads - 2);
    return record.apply(runner, args);
  };
  const get = (): unknown => {
    artifacts.openReads++;
    return call;
  };
  new Patches().replace('TestRunner.onTestArtifactRecord', { get }, runner);
}

export function mightVitestBeAwaitingReports(): boolean {
  if (artifacts.openReads > 0) return true;
  const isWaiting = ({ result, tasks, promises = [] }: WaitingTask): boolean =>
    tasks === undefined ? promises.length > 0 : result?.state === 'run' && tasks.some(isWaiting);
  const task = vitestWorker()?.current as WaitingTask | undefined;
  return task?.file !== undefined && isWaiting(task.file);
}

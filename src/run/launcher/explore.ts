/**
 * Implements `redis-test-cluster run --explore`, which runs the command many times, each time with new nodes.
 */

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { RedisTestClusterError } from '../../base/error.js';
import { configWithPassword } from '../../base/password-option.js';
import { ExitWatcher } from '../../cli/exit-watcher.js';
import { signalTree } from '../../cli/process-tree.js';
import { HAZARDS_EXIT_CODE } from '../../cli/start.js';
import { ProgressLine } from '../../explore/report/progress.js';
import { Secrets } from '../../explore/secrets.js';
import { acceptEntriesIn } from '../../explore/suite/accepted.js';
import { formatSuiteReport } from '../../explore/suite/report.js';
import { SuiteSearch } from '../../explore/suite/search.js';
import { CommandSenders } from '../../explore/suite/senders.js';
import type { RunOutcome, TestCommandRun } from '../../explore/suite/trials.js';
import { engineOf } from '../../kit/backends/process/engine.js';
import { startRealTimer } from '../../runtime/natives.js';
import { type RunJournalEntry, SENDERS_FILE } from '../member/protocol.js';
import type { RunArguments } from './arguments.js';
import { quoteForTerminal } from './arguments.js';
import { LauncherRun } from './launcher-run.js';
import { RunSummary } from './summary.js';

/** Of the output of one run, this many characters are kept from its beginning, and as many from its end. */
const KEPT_CHARACTERS = 2 ** 20;
/**
 * How long to wait for the output to close after the command exits. A background process can keep it open.
 */
const OUTPUT_GRACE_MS = 500;
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** Prints each notice once for all runs. */
class Notices extends RunSummary {
  override onEntry(entry: RunJournalEntry): void {
    super.onEntry(entry);
    if (entry.kind === 'own-nodes')
      this.notice(
        '--explore leaves out the test files that start nodes of their own, as the setup entry does. Run those files without the entry.',
      );
  }
}

/** Runs the search of --explore, prints its findings, and returns the exit code. */
export async function exploreRuns(
  given: RunArguments,
  { timeoutMs, hasOwnTimeout, replay, flags }: NonNullable<RunArguments['explore']>,
  options: ConstructorParameters<typeof LauncherRun>[0],
  maySkip: boolean,
): Promise<number> {
  const started = [options.server, options.servers, options.cluster, options.sentinel]
    .flat()
    .filter((one) => typeof one === 'object');
  if (started.some(({ engine }) => engineOf(engine) !== null))
    throw new RedisTestClusterError(
      'UNSUPPORTED',
      'run --explore: it has to see what the nodes execute, so it needs the built-in ones. Remove the option engine.',
    );
  const secrets = new Secrets(...started.map(configWithPassword));
  const accept = acceptEntriesIn(options.explore);
  const progress = new ProgressLine(!given.quiet, process.stderr);
  const notices = new Notices((text) => {
    progress.clear();
    process.stderr.write(text);
  });
  const interruption = new AbortController();
  const { signal } = interruption;
  const search = new SuiteSearch({
    timeoutMs,
    replay,
    accept,
    secrets,
    signal,
    progress,
    run: (run) => runOnce(new LauncherRun(options, notices), given, maySkip, run, signal),
  });
  // Endings listens for signals, and keeps the process alive until the `finally` block below. So no code that
  // can throw may come between this line and the `try`.
  const exitWatcher = new ExitWatcher(true);
  exitWatcher.onEnding(({ reason }) => interruption.abort(reason === 'parent' ? 'SIGTERM' : reason));
  try {
    const result = await search.run();
    const text = formatSuiteReport(result, secrets, (id) =>
      ['npx', 'redis-test-cluster', 'run', ...flags, '--replay', id, '--', ...given.command]
        .map(quoteForTerminal)
        .join(' '),
    );
    progress.clear();
    process.stdout.write(`${text}\n`);
    if (signal.aborted) return 128 + constants.signals[signal.reason as NodeJS.Signals];
    if (result.findings.length > 0) return HAZARDS_EXIT_CODE;
    if (result.ending === 'timeout' && !hasOwnTimeout)
      throw new RedisTestClusterError(
        'EXPLORATION_FAILED',
        'run --explore: the default time limit has ended the search. Pass --timeout, or run fewer test files.',
      );
    return 0;
  } catch (error) {
    progress.clear();
    if (signal.aborted) return 128 + constants.signals[signal.reason as NodeJS.Signals];
    throw error;
  } finally {
    exitWatcher.forget();
  }
}

async function runOnce(
  tree: LauncherRun,
  given: RunArguments,
  maySkip: boolean,
  { proxy, limitMs, isShown }: TestCommandRun,
  signal: AbortSignal,
): Promise<RunOutcome> {
  const exitWatcher = new ExitWatcher(false);
  const file = join(tree.folder, SENDERS_FILE);
  let watched: Watched | undefined;
  try {
    await tree.start(maySkip);
    writeFileSync(file, '');
    const senders = new CommandSenders(file);
    for (const handle of tree.nodes.handles) proxy.attach(handle, senders);
    signal.throwIfAborted();
    const { code, realMs } = await tree.run(given.command, exitWatcher, (child) => {
      watched = new Watched(child, limitMs, isShown, signal);
    });
    const { output, hasHung } = await (watched as Watched).end();
    signal.throwIfAborted();
    senders.catchUp();
    await tree.advise(given, code !== 0);
    return { code, realMs, output, hasHung };
  } finally {
    exitWatcher.forget();
    await tree.close();
  }
}

/** Keeps the output of the command, and ends the command when its time is up. */
class Watched {
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown>;
  #start = '';
  #rest = '';
  #hasHung = false;

  constructor(child: ChildProcess, limitMs: number, isShown: boolean, signal: AbortSignal) {
    this.#child = child;
    this.#closed = once(child, 'close').catch(() => undefined);
    for (const stream of [child.stdout, child.stderr])
      stream?.setEncoding('utf8').on('data', (text: string) => {
        if (isShown) process.stdout.write(text);
        if (this.#start.length < KEPT_CHARACTERS) this.#start += text;
        else this.#rest += text;
        if (this.#rest.length > 2 * KEPT_CHARACTERS) this.#rest = this.#rest.slice(-KEPT_CHARACTERS);
      });
    const kill = (): void => signalTree(child.pid as number, 'SIGKILL');
    const timer = startRealTimer(Math.min(limitMs, LONGEST_TIMER_MS), () => {
      this.#hasHung = true;
      kill();
    });
    signal.addEventListener('abort', kill);
    child.once('exit', () => {
      timer.cancel();
      signal.removeEventListener('abort', kill);
    });
  }

  /**
   * Waits for the remaining output of the command and returns all of it. Call it after the command has
   * exited.
   */
  async end(): Promise<Pick<RunOutcome, 'output' | 'hasHung'>> {
    const timer = startRealTimer(OUTPUT_GRACE_MS, () => {
      for (const stream of [this.#child.stdout, this.#child.stderr]) stream?.destroy();
    });
    await this.#closed;
    timer.cancel();
    return { output: this.#start + this.#rest, hasHung: this.#hasHung };
  }
}

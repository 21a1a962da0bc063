/** The process that runs outages. For each, it is a launcher like that of `run`, and drills the command that it has started. */

import { once } from 'node:events';
import { renameSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { URL } from 'node:url';
import { RedisTestClusterError } from '../../base/error.js';
import { configWithPassword } from '../../base/password-option.js';
import { formatDuration } from '../../base/words.js';
import { CommandLineError } from '../../cli/command-line-error.js';
import { ExitWatcher } from '../../cli/exit-watcher.js';
import type { DrillCalls } from '../../kit/drills/calls.js';
import { type DrillObserver, drill } from '../../kit/drills/drill.js';
import { MUST_USE_REDIS } from '../../kit/drills/healthy-calls.js';
import { HttpCalls } from '../../kit/drills/http-calls.js';
import { findingOf } from '../../kit/drills/not-recovered.js';
import { onApplicationClock } from '../../kit/drills/other-process.js';
import { DRILL_CALL } from '../../kit/drills/preconditions.js';
import { parseRequest } from '../../kit/drills/request-text.js';
import { StatusError } from '../../kit/drills/status.js';
import type { Use } from '../../kit/drills/use.js';
import { Secrets } from '../../kit/explore/secrets.js';
import { writeFailureReport } from '../../kit/report/write-report.js';
import { restartDefaultSeeds } from '../../kit/testkit/repeat/default-seed.js';
import { clockOwners } from '../../kit/testkit/time/time-control.js';
import type { Deployment } from '../../kit/topologies/deployment.js';
import { quoteForTerminal } from '../launcher/arguments.js';
import { LauncherRun } from '../launcher/launcher-run.js';
import type { RunOptions } from '../launcher/options.js';
import { Application } from './application.js';
import { type DrillArguments, LATE_START, parseDrillArguments } from './arguments.js';
import { LATE_START_ADVICE, lateStart } from './late-start.js';
import type { OutageEnd, OutageMessage, OutageOrder, OutageRow } from './messages.js';
import { ApplicationOutput, type ErrorLineKind } from './output.js';
import { deploymentsOf, readSetup, withReplicaFor } from './plan.js';
import { StartWatcher } from './start-watcher.js';
import { titleOf } from './table.js';

/** Real time in which the application must listen. It may have to be built first. */
const LISTEN_LIMIT_MS = 120_000;
const LISTEN_POLL_MS = 50;
/** An application may listen before it is ready, so the first call is tried this often. */
const READY_TRIES = 15;
const READY_PAUSE_MS = 1000;
/** A regular use is seen at every start if its gaps are shorter than this many calls. */
const CERTAIN_CALLS = 9;

type Verdict = Pick<OutageRow, 'verdict' | 'recoveryMs' | 'details'>;

/** Runs the outages that the parent process sends, until it is stopped. */
export async function serveOutages(): Promise<never> {
  const exitWatcher = new ExitWatcher(false);
  const stopped = new Promise<null>((resolve) => {
    exitWatcher.onEnding(() => resolve(null));
    process.on('message', (message) => message === 'stop' && resolve(null));
    process.once('disconnect', () => resolve(null));
  });
  const nextOrder = async (): Promise<OutageOrder | null> => {
    const [message] = (await Promise.race([stopped, once(process, 'message')])) ?? ['stop'];
    return message === 'stop' ? null : message;
  };
  for (let order = await nextOrder(); order !== null; ) {
    // An outage gets the same seeds whether it runs alone or after others.
    restartDefaultSeeds();
    const given = parseDrillArguments(order.args, order.port);
    const { options } = await readSetup(given);
    const end = await new OutageRun(order, given, withReplicaFor(order, options)).run(stopped);
    if (end === null) break;
    tell(end);
    order = await nextOrder();
  }
  process.exit(0);
}

function tell(message: OutageMessage): void {
  process.send?.(message, undefined, undefined, () => undefined);
}

class OutageRun {
  readonly #order: OutageOrder;
  readonly #given: DrillArguments;
  readonly #maySkip: boolean;
  readonly #secrets: Secrets;
  readonly #output = new ApplicationOutput((text) => this.#secrets.redact(text));
  readonly #watcher: StartWatcher;
  readonly #tree: LauncherRun;
  readonly #application: Application;
  /** Null before the outage. */
  #outage: { readonly outputAt: number; areNodesOk: boolean } | null = null;
  #calls: DrillCalls | undefined;

  constructor(order: OutageOrder, given: DrillArguments, options: RunOptions) {
    this.#order = order;
    this.#given = given;
    this.#maySkip =
      !given.run.realTime && options.virtualTime !== false && options.outsidePeers !== 'always-real-time';
    this.#secrets = new Secrets(...deploymentsOf(options).map((one) => configWithPassword(one.options)));
    for (const [name, value = ''] of Object.entries(process.env))
      if (/passw|_pass$/i.test(name)) this.#secrets.add(value);
    if (given.needsFreePort) process.env['PORT'] = String(order.port);
    this.#watcher = new StartWatcher((text) => tell({ kind: 'notice', text }));
    this.#tree = new LauncherRun({ ...options, service: { hasFixedPorts: given.jobs === 1 } }, this.#watcher);
    this.#application = new Application(this.#tree, given.run.command, this.#output);
  }

  /** @returns null if it was stopped. Nothing of the application is left running in either case. */
  async run(stopped: Promise<null>): Promise<OutageEnd | null> {
    const startMs = performance.now();
    const { report, verbose } = this.#given.run;
    const file = report && join(report, titleOf(this.#names).replace(/[^\w.-]+/g, '-'));
    try {
      await this.#tree.start(this.#maySkip);
      const row = await this.#tree.onCommonClock(() => Promise.race([this.#drill(), stopped]));
      if (verbose) this.#watcher.print(performance.now() - startMs, false, true);
      if (row === null) return null;
      const files = file ? [...(await this.#writeTimeline(row, `${file}.html`)), `${file}.log`] : [];
      return { kind: 'row', row: { ...row, files } };
    } catch (error) {
      if (!(error instanceof RedisTestClusterError || error instanceof CommandLineError)) throw error;
      return this.#refusal(error.message);
    } finally {
      await this.#application.close();
      await this.#tree.close();
      if (file) writeFileSync(`${file}.log`, this.#output.since(0));
    }
  }

  get #names(): Pick<OutageRow, 'outage' | 'deployment'> {
    return { outage: this.#order.name, deployment: this.#order.target };
  }

  get #handle(): Deployment {
    return this.#tree.nodes.handles[this.#order.deployment] as Deployment;
  }

  async #drill(): Promise<Omit<OutageRow, 'files'>> {
    const { kit } = this.#handle;
    const { requests, options } = this.#given;
    this.#watcher.now = () => kit.time.now();
    const calls = new HttpCalls(kit, requests, options, this.#secrets);
    const crash = new Promise<Verdict>((resolve, reject) => {
      this.#application.onExit = (how) => {
        if (this.#outage === null)
          reject(new CommandLineError(`drill: before any outage, the command ${how}.`));
        else
          resolve(
            this.#crashed(`The command ${how} ${this.#outage.areNodesOk ? 'after' : 'during'} the outage.`),
          );
      };
    });
    const verdict = await Promise.race([crash, onApplicationClock(kit, () => this.#startAndDrill(calls))]);
    const { errors, ...counts } = (this.#calls as DrillCalls).summary;
    const redact = (text: string): string => this.#secrets.redact(text);
    return {
      ...this.#names,
      ...verdict,
      ...counts,
      errors: errors.map(redact),
      details: verdict.details.map(redact),
    };
  }

  async #startAndDrill(calls: HttpCalls): Promise<Verdict> {
    const { kit } = this.#handle;
    const { name } = this.#order;
    const bootMs = await this.#tree.inRealTime(() => this.#start());
    const outage = name === LATE_START ? lateStart(this.#application, bootMs) : name;
    tell({ kind: 'phase', text: 'making healthy calls' });
    try {
      const { recoveryMs, uses } = await kit.calls.run(DRILL_CALL, {}, async () => {
        await this.#untilReady(calls);
        return await drill(this.#handle, outage, calls.call, this.#given.options, this.#observerOf(calls));
      });
      // A process whose uses are rare, or equal to those of another, can die without breaking any. One that has
      // only finished its work prints no error.
      if (this.#watcher.ended.length > 0 && this.#errors('named').length > 0) return this.#processEnded([]);
      const backMs = Math.max(recoveryMs, ...uses.map((use) => use.recoveryMs ?? 0));
      return { verdict: 'recovered', recoveryMs: backMs, details: [] };
    } catch (error) {
      const finding = findingOf(error);
      if (finding === undefined) throw error;
      if (this.#watcher.ended.length > 0) return this.#processEnded(finding.lines);
      const flags = finding.ignore.map((use) => `--ignore ${quoteForTerminal(use)}`).join(' ');
      const details = [
        ...finding.lines,
        ...(flags === '' ? [] : [`If that is intended, add ${flags}`]),
        ...this.#errors('mentioned'),
        ...(name === LATE_START ? [LATE_START_ADVICE] : finding.advice),
      ];
      return { verdict: 'NOT RECOVERED', recoveryMs: null, details };
    }
  }

  /** @returns the real time until the application listened at the address of each request. */
  async #start(): Promise<number> {
    const urls = this.#given.requests.map((text) => parseRequest('drill', text).url);
    for (const url of urls)
      if (await this.#isListening(url))
        throw new CommandLineError(
          `drill: another program already listens at ${url.host}, and would get the requests. Stop it, or write {port} in place of the port if the application reads the variable PORT.`,
        );
    const startMs = performance.now();
    await this.#application.start();
    for (const url of urls)
      while (!(await this.#isListening(url))) {
        if (performance.now() - startMs > LISTEN_LIMIT_MS)
          throw new CommandLineError(
            `drill: before any outage, nothing listens at ${url.host} after ${formatDuration(LISTEN_LIMIT_MS)}. Check the port in --url.`,
          );
        await sleep(LISTEN_POLL_MS);
      }
    return Math.round(performance.now() - startMs);
  }

  #isListening({ hostname, port }: URL): Promise<boolean> {
    return new Promise((resolve) => {
      const socket = connect(Number(port || 80), hostname.replace(/^\[|\]$/g, ''));
      clockOwners.get(this.#handle.kit.clockController)?.followClient?.(socket);
      socket.on('error', () => resolve(false)).resume();
      socket.once('connect', () => resolve(Boolean(socket.end())));
    });
  }

  /** Tries the first call until it gets an answer other than a server error. The drill refuses one that still fails. */
  async #untilReady({ call }: HttpCalls): Promise<void> {
    const { kit } = this.#handle;
    for (let tries = 0; tries < READY_TRIES; tries++) {
      let isReady: boolean | undefined;
      call().then(
        () => (isReady = true),
        (error) => (isReady = error instanceof StatusError && error.status < 500),
      );
      await kit.time.runUntil(() => isReady !== undefined, { timeout: '60s' });
      if (isReady !== false) return;
      await (kit.backend.capabilities.has('virtual-time')
        ? kit.time.advance(READY_PAUSE_MS)
        : sleep(READY_PAUSE_MS));
    }
  }

  #observerOf(http: HttpCalls): DrillObserver {
    const everyMs = Number(this.#given.options.every ?? 1000);
    const isCertain = ({ traits: { gapMs, randomGapMs } }: Use): boolean =>
      gapMs < (randomGapMs === 0 ? CERTAIN_CALLS : 2) * everyMs;
    const redact = (text: string): string => this.#secrets.redact(text);
    return {
      onUses: (all, calls) => {
        // A worker that dies at every start leaves no difference between the starts.
        if (this.#output.hasUncaughtError)
          throw new CommandLineError('drill: before any outage, a process of the application has crashed.');
        this.#calls = calls;
        this.#watcher.noteLastingProcesses();
        const uses = all.map((use) => ({
          name: redact(use.name),
          verb: use.traits.verb,
          isCertain: isCertain(use),
        }));
        tell({ kind: 'uses', uses, answers: http.answers.map(redact) });
        const errors = this.#errors('named');
        if (errors.length > 0)
          this.#watcher.notice(
            `The application has printed errors before any outage. Check that the uses of each worker are listed.\n  ${errors.join('\n  ')}`,
          );
      },
      onOutage: () => {
        http.isBeforeOutage = false;
        this.#outage = { outputAt: this.#outage?.outputAt ?? this.#output.end, areNodesOk: false };
        tell({ kind: 'phase', text: 'in the outage' });
      },
      onNodesOk: () => {
        if (this.#outage !== null) this.#outage.areNodesOk = true;
        tell({ kind: 'phase', text: 'watching the recovery' });
      },
    };
  }

  /** The application's errors since the outage began, or since its start if there has been none. */
  #errors(atLeast: ErrorLineKind): string[] {
    return this.#output.errorsSince(this.#outage?.outputAt ?? 0, atLeast);
  }

  #processEnded(consequences: readonly string[]): Verdict {
    return this.#crashed(`The process ${this.#watcher.ended.join(' and ')} has ended.`, consequences);
  }

  #crashed(what: string, consequences: readonly string[] = []): Verdict {
    const details = [
      `${what} If production restarts it, do so in the command too.`,
      ...this.#errors('any'),
      ...consequences,
    ];
    return { verdict: 'CRASHED', recoveryMs: null, details };
  }

  /** Words the refusal of a drill or of the launcher for this command, and adds the application's errors. */
  #refusal(message: string): OutageEnd {
    const text = message
      .replace(/^(?:drill\(\)|run):/, 'drill:')
      .replace(/the option every, as in \{ every: '(\w+)' \}/, '--every $1')
      .replace('run --real-time', '--real-time');
    const errors = this.#errors('any').map((line) => `\n  ${line}`);
    return {
      kind: 'refusal',
      text: this.#secrets.redact(text) + errors.join(''),
      isUnused: text.includes(MUST_USE_REDIS),
    };
  }

  async #writeTimeline({ verdict, details }: Verdict, path: string): Promise<string[]> {
    const text = [`${titleOf(this.#names)}: ${verdict}`, ...details].join('\n');
    const redact = (value: string): string => this.#secrets.redact(value);
    const written = await writeFailureReport(this.#given.run.report as string, this.#handle, text, {
      redact,
    });
    if (written === null) return [];
    renameSync(written, path);
    return [path];
  }
}

/** The run of one outage. It is a launcher like that of `run`, and drills the command that it has started. */

import { readFileSync } from 'node:fs';
import { methodOf } from '../../api/methods/index.js';
import type { RedisTestClusterError } from '../../base/error.js';
import { configWithPassword } from '../../base/password-option.js';
import { CommandLineError } from '../../cli/command-line-error.js';
import { linksFor } from '../../drills/advice.js';
import type { DrillCalls } from '../../drills/calls.js';
import { clientsOf } from '../../drills/client-libraries.js';
import { type DrillObserver, drill } from '../../drills/drill.js';
import { HttpCalls } from '../../drills/http-calls.js';
import { findingOf } from '../../drills/not-recovered.js';
import { DRILL_CALL } from '../../drills/preconditions.js';
import { parseRequest } from '../../drills/request-text.js';
import type { Use } from '../../drills/use.js';
import { Secrets } from '../../explore/secrets.js';
import { onApplicationClock } from '../../kit/components/time/application-clock.js';
import { writeFailureReport } from '../../kit/report/write-report.js';
import type { Deployment } from '../../kit/topologies/deployment.js';
import { LauncherRun } from '../launcher/launcher-run.js';
import type { MachineWatch } from '../launcher/machine-watch.js';
import type { RunOptions } from '../launcher/options.js';
import { Application } from './application.js';
import { type DrillArguments, isBuiltInOutage, LATE_START } from './arguments.js';
import { EndedProcesses } from './ended-processes.js';
import { guessClients } from './guess-clients.js';
import { lateStart } from './late-start.js';
import { type OutageEnd, type OutageOrder, type OutageRow, tell } from './messages.js';
import { otherMachinesMessage } from './other-machines.js';
import { ApplicationOutput, type ErrorLineKind } from './output.js';
import { deploymentsOf } from './plan.js';
import { describeEnd } from './process-ledger.js';
import { pause, startListening, untilReady } from './readiness.js';
import { writeStartFiles } from './report-folder.js';
import { ScriptCalls } from './script-calls.js';
import { secretVariables } from './secret-variables.js';
import { StartWatcher } from './start-watcher.js';
import { type OutageNames, titleOf } from './table.js';
import {
  crashedVerdict,
  describeError,
  doubtfulVerdict,
  failedCheckVerdict,
  isExpected,
  notRecoveredVerdict,
  POOL_NOTICE,
  refusalOf,
  SeriesError,
  type Verdict,
  withLimits,
} from './wording.js';

/** A regular use is seen at every start if its gaps are shorter than this many calls. */
const CERTAIN_CALLS = 9;

export class OutageRun {
  readonly #order: OutageOrder;
  readonly #given: DrillArguments;
  readonly #maySkip: boolean;
  readonly #secrets: Secrets;
  readonly #output = new ApplicationOutput((text) => this.#secrets.redact(text));
  readonly #watcher: StartWatcher;
  readonly #tree: LauncherRun;
  readonly #application: Application;
  readonly #ends: EndedProcesses;
  #script: ScriptCalls | undefined;
  /** Null before the outage. */
  #outage: { readonly outputAt: number; areNodesOk: boolean } | null = null;
  #calls: DrillCalls | undefined;
  #uses: readonly Use[] = [];
  /** The page for the report. */
  #timeline: string | null = null;

  constructor(order: OutageOrder, given: DrillArguments, options: RunOptions) {
    this.#order = order;
    this.#given = given;
    this.#maySkip =
      !given.run.realTime && options.virtualTime !== false && options.outsidePeers !== 'always-real-time';
    this.#secrets = new Secrets(...deploymentsOf(options).map((one) => configWithPassword(one.options)));
    const words = given.application.processes.flatMap(({ command }) => command);
    for (const value of secretVariables(words)) this.#secrets.add(value);
    if (given.needsFreePort) process.env['PORT'] = String(order.port);
    this.#watcher = new StartWatcher((text) => tell({ kind: 'notice', text }));
    const service = { hasFixedPorts: given.jobs === 1, machines: given.machines };
    this.#tree = new LauncherRun({ ...options, service }, this.#watcher);
    this.#application = new Application(this.#tree, given.application, this.#output, {
      now: () => this.#watcher.now(),
      sleep: (durationMs) => pause(this.#handle.kit, durationMs),
    });
    this.#ends = new EndedProcesses({
      application: this.#application,
      watcher: this.#watcher,
      output: this.#output,
      ignored: given.options.ignore ?? [],
      redact: (text) => this.#secrets.redact(text),
    });
  }

  /** @returns null if it was stopped. Nothing of the application is left running in either case. */
  async run(stopped: Promise<null>): Promise<OutageEnd | null> {
    const own = await this.#runAndClose(Promise.race([stopped, this.#machines.alarm]));
    // A refused connection can also be the cause of a failed start, or of a finding.
    const text = otherMachinesMessage(this.#machines.forbidden, this.#given.machines);
    const end: OutageEnd | null = text === null ? own : { kind: 'refusal', text, scope: 'series' };
    this.#tellServers();
    this.#tellDate();
    const { report } = this.#given.run;
    if (report === undefined) return end;
    try {
      const files = writeStartFiles(report, titleOf(this.#names), this.#output.since(0), this.#timeline);
      return end?.kind === 'row' ? { ...end, row: { ...end.row, files } } : end && { ...end, files };
    } catch (error) {
      const causes = [...(end?.kind === 'refusal' ? [end.text] : []), describeError(error)];
      return { kind: 'refusal', text: causes.join('\n'), scope: 'series' };
    }
  }

  async #runAndClose(stopped: Promise<null>): Promise<OutageEnd | null> {
    const startMs = performance.now();
    const { report, verbose } = this.#given.run;
    try {
      await this.#tree.start(this.#maySkip);
      const found = await this.#tree.onCommonClock(
        () => Promise.race([this.#drill(), stopped]),
        this.#order.dateMs,
      );
      if (verbose) this.#watcher.print(performance.now() - startMs, false, true);
      if (found === null) return null;
      const row = withLimits(found, this.#given.limits);
      if (report !== undefined) this.#timeline = await this.#timelineOf(row);
      return { kind: 'row', row: { ...row, files: [] } };
    } catch (error) {
      if (!isExpected(error)) throw error;
      const stage = this.#outage === null ? 'start' : 'outage';
      const { composeHostAdvice } = await import('./compose-hosts.js');
      const advice =
        stage === 'start' ? composeHostAdvice(this.#output.since(0), this.#given.run.compose) : [];
      return refusalOf(error, stage, [...this.#errors('any'), ...advice], (text) =>
        this.#secrets.redact(text),
      );
    } finally {
      await this.#close();
    }
  }

  async #close(): Promise<void> {
    try {
      await Promise.all([this.#script?.close(), this.#application.close()]);
    } finally {
      await this.#tree.close();
    }
  }

  #tellDate(): void {
    const dateMs = this.#tree.date?.dateToContinueMs ?? null;
    // A program that cannot skip time would disagree with the nodes about a later date.
    if (dateMs === null || !this.#watcher.hasMostlyWaited) tell({ kind: 'date', dateMs });
  }

  get #names(): OutageNames {
    return { outage: this.#order.name, deployment: this.#order.target };
  }

  get #machines(): MachineWatch {
    return this.#tree.machines as MachineWatch;
  }

  #tellServers(): void {
    tell({ kind: 'servers', servers: this.#tree.nodes.redirector.book.separateServers });
  }

  get #handle(): Deployment {
    return this.#tree.nodes.handles[this.#order.deployment] as Deployment;
  }

  async #drill(): Promise<Omit<OutageRow, 'files'>> {
    const { kit } = this.#handle;
    const { requests, script, options } = this.#given;
    this.#watcher.now = () => kit.time.now();
    if (script !== undefined) this.#script = new ScriptCalls(script, this.#order.port, this.#tree, kit);
    const calls = this.#script ?? new HttpCalls(kit, requests, options, this.#secrets);
    const crash = new Promise<Verdict>((resolve, reject) => {
      this.#script?.failed.catch(reject);
      this.#application.onCrash = (end) => {
        if (this.#ends.mayEnd(end)) return;
        if (this.#outage === null)
          reject(new CommandLineError(`drill: before any outage, the ${describeEnd(end)}.`));
        else
          resolve(
            this.#crashed(
              `${describeEnd(end)} ${this.#outage.areNodesOk ? 'after' : 'during'} the outage`,
              [],
            ),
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
      ...(this.#given.application.restarts && { restarts: this.#application.restartCount }),
      errors: errors.map(redact),
      details: verdict.details.map(redact),
    };
  }

  async #startAndDrill(calls: HttpCalls | ScriptCalls): Promise<Verdict> {
    const { kit } = this.#handle;
    const { name } = this.#order;
    const script = calls instanceof ScriptCalls ? calls : null;
    await script?.load(this.#application, this.#output, this.#given.outages ?? []);
    await this.#application.release();
    try {
      const bootMs = await (script?.untilReady(this.#application, (text) => this.#secrets.redact(text)) ??
        this.#startListening());
      const outage = !isBuiltInOutage(name)
        ? (script as ScriptCalls).outage(name)
        : name === LATE_START
          ? lateStart(this.#application, bootMs)
          : name;
      tell({ kind: 'phase', text: 'making healthy calls' });
      const result = await kit.calls.run(
        DRILL_CALL,
        {},
        () => drill(this.#handle, outage, calls.call, this.#given.options, this.#observerOf(calls)),
        methodOf('drill'),
      );
      const failure = (await script?.check(result)) ?? null;
      // A process whose uses are rare, or equal to those of another, can die without breaking any.
      const crashes = this.#ends.crashes(false, this.#errors('named').length > 0);
      if (crashes !== null) return this.#crashed(crashes, []);
      const backMs = Math.max(result.recoveryMs, ...result.uses.map((use) => use.recoveryMs ?? 0));
      if (failure !== null) return failedCheckVerdict(this.#secrets.redact(failure), backMs);
      return { verdict: 'recovered', recoveryMs: backMs, details: [] };
    } catch (error) {
      const finding = findingOf(error);
      if (finding === undefined) {
        // A dead worker also explains calls that hang, or that use no Redis.
        if (this.#outage === null && !(error instanceof SeriesError)) this.#ends.assertNoneFailed();
        throw error;
      }
      const isCertain = (error as RedisTestClusterError).code === 'NOT_RECOVERED';
      const crashes = this.#ends.crashes(isCertain, isCertain);
      if (crashes !== null) return this.#crashed(crashes, finding.lines);
      // Quotes could hide a secret in a name from the later redaction.
      const shown = { ...finding, ignore: finding.ignore.map((use) => this.#secrets.redact(use)) };
      if (!isCertain) throw doubtfulVerdict(name, shown);
      return notRecoveredVerdict(name, shown, this.#errors('mentioned'), this.#links);
    }
  }

  #startListening(): Promise<number> {
    const urls = this.#given.requests.map((text) => parseRequest('drill', text).url);
    return this.#tree.inRealTime(() => startListening(this.#handle.kit, this.#application, urls));
  }

  #observerOf(source: HttpCalls | ScriptCalls): DrillObserver {
    const http = source instanceof HttpCalls ? source : null;
    const everyMs = Number(this.#given.options.every ?? 1000);
    const isCertain = ({ traits: { gapMs, randomGapMs } }: Use): boolean =>
      gapMs < (randomGapMs === 0 ? CERTAIN_CALLS : 2) * everyMs;
    const redact = (text: string): string => this.#secrets.redact(text);
    return {
      ...(http !== null && { untilReady: () => untilReady(this.#handle.kit, http.call) }),
      redact,
      earlier: this.#order.earlier,
      onUses: (all, calls, ignored, outline) => {
        this.#ends.beforeOutage();
        this.#calls = calls;
        this.#uses = all;
        const uses = all.map((use) => ({
          name: redact(use.name),
          verb: use.traits.verb,
          isCertain: isCertain(use) && !ignored.has(use.name),
          isRare: use.traits.gapMs >= 2 * everyMs,
        }));
        this.#machines.relax();
        this.#tellServers();
        tell({ kind: 'uses', uses, outline, answers: http?.answers.map(redact) ?? [] });
        const errors = this.#errors('named');
        if (errors.length > 0)
          this.#watcher.notice(
            `The application has printed errors before any outage. Check that the uses of each worker are listed.\n  ${errors.join('\n  ')}`,
          );
      },
      guessClients: () => this.#guessClients(),
      onPossiblePool: () => this.#watcher.notice(POOL_NOTICE),
      onOutage: () => {
        if (http !== null) http.isBeforeOutage = false;
        this.#outage = { outputAt: this.#outage?.outputAt ?? this.#output.end, areNodesOk: false };
        tell({ kind: 'phase', text: 'in the outage' });
      },
      onNodesOk: () => {
        if (this.#outage !== null) this.#outage.areNodesOk = true;
        if (this.#order.name === LATE_START) this.#script?.onNewStart();
        tell({ kind: 'phase', text: 'watching the recovery' });
      },
    };
  }

  #guessClients(): string[] {
    return guessClients({
      others: this.#watcher.otherPrograms,
      // A script's process is not the application's.
      hasNode: this.#watcher.nodeProcessCount > (this.#script === undefined ? 0 : 1),
    });
  }

  /** The pages of the manual that have options for the application's clients. */
  get #links(): string[] {
    return linksFor(clientsOf(this.#uses, this.#uses, this.#guessClients()));
  }

  /** The application's errors since the outage began, or since its start if there has been none. */
  #errors(atLeast: ErrorLineKind): string[] {
    return this.#output.errorsSince(this.#outage?.outputAt ?? 0, atLeast);
  }

  #crashed(what: string, consequences: readonly string[]): Verdict {
    const lines = [...this.#errors('any'), ...consequences, ...this.#links];
    return crashedVerdict(`The ${what}.`, lines, this.#given.application.restarts);
  }

  async #timelineOf({ verdict, details }: Verdict): Promise<string | null> {
    const text = [`${titleOf(this.#names)}: ${verdict}`, ...details].join('\n');
    const redact = (value: string): string => this.#secrets.redact(value);
    const path = await writeFailureReport(this.#tree.folder, this.#handle, text, { redact });
    return path && readFileSync(path, 'utf8');
  }
}

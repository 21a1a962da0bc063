/** Turns runs into results, errors and the HTML report. */

import { inspect } from 'node:util';
import { escapeControlCharacters } from '../../base/arguments.js';
import { countWithNoun } from '../../base/words.js';
import { reportFolderOf } from '../../kit/report/failure-report.js';
import { writeHtmlFile } from '../../kit/report/page-file.js';
import { fromByteString } from '../../server/resp/byte-string.js';
import { acceptText } from '../accept.js';
import { withAtomicWriteAdvice } from '../diagnosis/split-writes.js';
import { ExplorationFailure } from '../exploration-failure.js';
import { setupEntry } from '../exploration-host.js';
import type { ResolvedExploreOptions } from '../explore-options.js';
import type { FailureGroup } from '../failures.js';
import { faultTargetsOf } from '../generate.js';
import { EXPLORE_FAULT_KINDS, toReplayString } from '../schedule.js';
import { minimalSchedule } from '../shrink.js';
import { commandHitByFault, type RunFailure, type RunTrace, type TracedCommand } from '../trace.js';
import type { ExploreResult, Finding } from '../types.js';
import { errorLines } from './error-text.js';
import { formatSteps, type ReportStep, reportStepsOf } from './steps.js';
import { type ExplorationStatus, explorationSummary } from './summary.js';

const STORY_STEPS = 8;
const DIAGRAM_STEPS = 20;
/**
 * How many findings are printed in full. The others get only their title, replay string and `accept` entry.
 */
const FULL_FINDINGS = 5;

interface Outcome extends ExplorationStatus {
  readonly unconfirmed: readonly FailureGroup[];
  readonly accepted: readonly FailureGroup[];
  /** A run without faults that has the source line of each command. */
  readonly located: RunTrace | null;
}

/** One finding, formatted for the error message and the HTML report. */
export interface FindingSection {
  readonly title: string;
  readonly faults: string;
  readonly story: readonly string[];
  readonly steps: readonly ReportStep[];
  readonly error: readonly string[];
  readonly source: string | null;
  readonly proof: string | null;
  readonly remedy: string;
  readonly replay: string;
  readonly accept: string;
}

/** The data of the HTML report. */
export interface ExplorationReport {
  readonly headline: string;
  readonly summary: string;
  readonly sections: readonly FindingSection[];
}

export class ExploreReporter {
  readonly #plan: ResolvedExploreOptions;
  readonly #isProgram: boolean;
  readonly #status: () => Outcome;

  constructor(plan: ResolvedExploreOptions, isProgram: boolean, status: () => Outcome) {
    this.#plan = plan;
    this.#isProgram = isProgram;
    this.#status = status;
  }

  result(): ExploreResult {
    const status = this.#status();
    const { runs, commands, coverage } = status;
    const { seed } = this.#plan;
    const unconfirmed = status.unconfirmed.map((group) => this.#findingOf(group));
    const accepted = status.accepted.map((group) => this.#findingOf(group));
    return {
      runs,
      commands,
      coverage,
      unconfirmed,
      accepted,
      seed,
      summary: explorationSummary(
        status,
        seed,
        unconfirmed.map(({ replay }) => replay),
        accepted.map(({ title }) => title),
      ),
    };
  }

  findings(groups: readonly FailureGroup[]): ExplorationFailure {
    const result = this.result();
    const findings = groups.map((group) => this.#findingOf(group));
    const sections = groups.map((group, index) => this.#sectionOf(group, findings[index] as Finding));
    const headline = `${this.#name} found ${countWithNoun(findings.length, 'problem')}.`;
    const { report, lines } = this.#write({ headline, summary: result.summary, sections });
    const message = [
      headline,
      ...sections.map((one, index) => formatFinding(one, index, FULL_FINDINGS)),
      [result.summary, ...lines].join('\n'),
    ].join('\n\n');
    return new ExplorationFailure(
      message,
      { reason: 'findings', findings, report },
      result,
      this.#printable(findings[0]?.error),
    );
  }

  failsWithoutFaults(run: RunTrace): ExplorationFailure {
    const failure = run.failure as RunFailure;
    const result = this.result();
    const lines = [
      `${this.#name}: the ${this.#isProgram ? 'program' : 'scenario'} fails without faults.`,
      ...(result.runs > 1
        ? [
            `It passed at first and failed in run ${result.runs}, so it is flaky or shares state between runs.`,
          ]
        : []),
      ...(failure.source === 'hang' &&
      this.#plan.virtualTime &&
      this.#plan.sharesClients &&
      !this.#plan.redirection?.clock
        ? [
            'A client from outside waits in real time. With virtualTime, connect it in the scenario and disconnect it in defer().',
          ]
        : []),
      ...(run.lacksClients ? ['A client of the application has not reconnected since an earlier run.'] : []),
      ...(failure.source.startsWith('un') ? [`It caused an ${failure.source}.`] : []),
      ...formatSteps(reportStepsOf(run, null, STORY_STEPS), false).map((line) => `    ${line}`),
      ...errorLines(failure, this.#plan.secrets).map((line) => `  ${line}`),
    ];
    return new ExplorationFailure(
      lines.join('\n'),
      { reason: 'fails-without-faults', findings: [], report: null },
      result,
      this.#printable(failure.error),
    );
  }

  incomplete(result: ExploreResult): ExplorationFailure {
    const { covered, notRun } = result.coverage;
    const problem = covered === 0 ? 'tried no fault' : 'did not cover every schedule';
    const advice = notRun > 0 ? ` ${this.#limitAdvice(covered > 0)}` : '';
    return new ExplorationFailure(
      `${this.#name} ${problem}. ${result.summary}${advice}`,
      { reason: 'incomplete', findings: [], report: null },
      result,
    );
  }

  noCommands({ entries, hasUnseenCommands }: RunTrace): ExplorationFailure {
    const result = this.result();
    const [problem, connect, wrap] = this.#isProgram
      ? [
          'the program sent no command',
          'It must connect to REDIS_URL, which changes with each run.',
          'Its commands must come between GET explore:start and GET explore:stop.',
        ]
      : [
          'the scenario sent no command inside withFaults()',
          `Connect the client to the ${this.#plan.topology.handleName} that the scenario receives.${setupEntry.explorationHost !== null && this.#plan.redirection === null ? ' The addresses of the setup entry lead there only with the same topology, and without port and concurrency.' : ''}`,
          'Wrap the code under test: await withFaults(() => ...).',
        ];
    const usual =
      entries.length === 0 ? `${connect} Connection commands such as PING and INFO do not count.` : wrap;
    const advice = hasUnseenCommands
      ? `${usual} Commands that a client sends after CLIENT REPLY do not count either.`
      : usual;
    const message = `${this.#name}: ${problem}, so there is nothing to explore. ${result.runs > 1 ? 'The first run did: create clients and caches again in each run.' : advice}`;
    return new ExplorationFailure(message, { reason: 'no-commands', findings: [], report: null }, result);
  }

  /** Names the options that let the search end, or let a part of it pass. */
  #limitAdvice(hasTriedFaults: boolean): string {
    const { virtualTime, timeoutMs, requireComplete } = this.#plan;
    const timeOr = Number.isFinite(timeoutMs) ? 'timeout or ' : '';
    const [limits, partial] = this.#isProgram
      ? ['--timeout or --max-runs', '--no-require-complete']
      : [`${timeOr}maxRuns${virtualTime ? '' : ', or set virtualTime: true'}`, 'requireComplete: false'];
    const isByDefault = hasTriedFaults && requireComplete === undefined;
    return `Raise ${limits}.${isByDefault ? ` To pass with a part of the search, set ${partial}.` : ''}`;
  }

  get #name(): string {
    return this.#isProgram ? 'explore' : 'explore()';
  }

  #findingOf({ run, causes: [found], count, kinds, patterns }: FailureGroup): Finding {
    const { cause, title, subject, proof, remedy } = found;
    const steps = reportStepsOf(run, found, STORY_STEPS);
    const isAboutOrder =
      cause === 'lost-watch' ||
      cause === 'race' ||
      run.schedule.faults.some(({ wait }) => wait !== undefined);
    const namesConnections =
      isAboutOrder && steps.some((step) => 'connection' in step && step.connection > 1);
    return {
      cause,
      title,
      faults: run.triggered.map(({ fault: { kind }, tracedCommand }) => {
        const { name, keys } = commandHitByFault(run, tracedCommand);
        return {
          kind,
          command: name,
          keys: keys.map((key) => this.#plan.secrets.redact(fromByteString(key))),
        };
      }),
      error: run.failure?.error,
      source: this.#sourceOf(subject),
      story: formatSteps(steps, namesConnections),
      proof,
      remedy: withAtomicWriteAdvice(remedy, run),
      replay: toReplayString(minimalSchedule(run)),
      accept: patterns.map((pattern) => ({
        ...pattern,
        faults: EXPLORE_FAULT_KINDS.filter((kind) => kinds.has(kind)),
      })),
      schedules: count,
    };
  }

  /**
   * The `file:line` that sent a command, looked up in the run without faults. A retry is not part of that
   * run, so it gets a line only if all similar commands come from the same one.
   */
  #sourceOf({ id, fingerprint }: TracedCommand): string | null {
    const { located } = this.#status();
    const alike = (located === null ? [] : faultTargetsOf(located)).filter((one) =>
      id === null ? one.fingerprint === fingerprint : one.id.signature === id.signature,
    );
    const same = alike.filter((one) => one.fingerprint === fingerprint);
    const candidates = same.length > 0 ? same : alike;
    const exact = candidates.find((one) => one.id.nth === id?.nth);
    const [only = null, ...others] = new Set(candidates.map(({ source }) => source));
    return exact?.source ?? (others.length === 0 ? only : null);
  }

  #sectionOf(
    { run, causes, kinds }: FailureGroup,
    { title, faults, story, source, proof, remedy, replay, accept }: Finding,
  ): FindingSection {
    const others = EXPLORE_FAULT_KINDS.filter((kind) => kinds.has(kind) && kind !== faults.at(-1)?.kind);
    return {
      title,
      faults: `${faults.map(({ kind }) => kind).join(' + ')}${others.length === 0 ? '' : `; also ${others.join(', ')}`}`,
      story,
      steps: reportStepsOf(run, causes[0], DIAGRAM_STEPS),
      error: errorLines(run.failure as RunFailure, this.#plan.secrets),
      source: source === null ? null : escapeControlCharacters(source),
      proof,
      remedy,
      accept: acceptText(accept, this.#isProgram),
      replay: this.#isProgram ? `--replay ${replay}` : `{ replay: '${replay}' }`,
    };
  }

  /**
   * Returns the error for use as a `cause`, or undefined if it contains a password. Test runners print a
   * cause with its stack, which shows the failed assertion, but also with all its properties.
   */
  #printable(error: unknown): unknown {
    const text = inspect(error, { depth: 6, maxStringLength: null });
    return this.#plan.secrets.redact(text) === text ? error : undefined;
  }

  #write(data: ExplorationReport): { readonly report: string | null; readonly lines: readonly string[] } {
    try {
      const folder = reportFolderOf(this.#plan.reportFolder);
      const report = folder === null ? null : writeHtmlFile(folder, 'exploration', this.#plan.seed, data);
      return { report, lines: report === null ? [] : [`Report: ${report}`] };
    } catch (error) {
      return { report: null, lines: [`The report could not be written: ${(error as Error).message}`] };
    }
  }
}

/**
 * Formats one finding.
 * @param inFull how many findings have more than their title, replay and accept entry.
 */
export function formatFinding(section: Omit<FindingSection, 'steps'>, index: number, inFull: number): string {
  const { title, faults, story, error, source, proof, remedy, replay, accept } = section;
  const details = [
    ...story.map((line) => (line.startsWith('! ') ? line : `  ${line}`)),
    ...error.map((line, number) => (number === 0 ? line : `  ${line}`)),
    ...(source === null ? [] : [`Sent at: ${source}`]),
    ...(proof === null ? [] : [`Proof: ${proof}`]),
    ...(remedy === '' ? [] : [`Remedy: ${remedy}`]),
  ];
  return [
    `${index + 1}. ${title} (${faults})`,
    ...(index < inFull ? details : []),
    `Replay: ${replay}`,
    `Accept: ${accept}`,
  ].join('\n   ');
}

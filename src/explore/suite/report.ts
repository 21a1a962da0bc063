/** The text that `run --explore` prints: the findings in the form of explore(), and what it has not tried or not decided. */
import { escapeControlCharacters } from '../../base/arguments.js';
import { countWithNoun } from '../../base/words.js';
import { REMEDIES } from '../diagnosis/remedies.js';
import { type FindingSection, formatFinding } from '../report/reporter.js';
import { type CommandStep, formatSteps } from '../report/steps.js';
import { argumentText } from '../run/command-facts.js';
import type { Secrets } from '../secrets.js';
import { acceptEntryFor } from './accepted.js';
import type { ProxiedWrite } from './command-proxy.js';
import { failingLines } from './failing-output.js';
import { MAX_RECORDED_WRITES } from './recording.js';
import type { SuiteFinding, SuiteResult } from './search.js';
import type { TrialResult } from './trials.js';
import { isHarmless, sourceLineOf, type WriteSite } from './write-sites.js';

const MAX_LISTED = 20;
const UNDECIDED: readonly TrialResult['result'][] = [
  'not-resent',
  'recoverable',
  'other-cause',
  'unconfirmed',
  'mixed-up',
];

const REMARKS: readonly (readonly [TrialResult['result'], string])[] = [
  ['unnoticed', 'A retry changed data again or lost its result, and no test noticed'],
  ['not-resent', 'Not decided, because the command failed and the client did not send the write again'],
  [
    'recoverable',
    'Not decided, because the item that the client missed may still be in Redis, and its recovery may outlast the test',
  ],
  ['other-cause', 'Not decided, because the reconnect alone fails the command'],
  ['unconfirmed', 'Not decided, because the failure did not repeat with this place alone'],
  ['mixed-up', 'Not tried, because its writes could not be told from those of another line'],
  ['not-reached', 'Not tried, because the write did not come again'],
];

/**
 * Formats the result of `run --explore`.
 * @param commandOf returns the command line that repeats a finding.
 */
export function formatSuiteReport(
  result: SuiteResult,
  secrets: Secrets,
  commandOf: (replay: string) => string,
): string {
  const { findings, accepted, output } = result;
  const sections = findings.map((finding, index) => {
    const entry = acceptEntryFor(causeOf(finding), finding.site, secrets);
    const section = {
      ...detailsOf(finding, output, secrets),
      faults: finding.fault,
      source: sourceLineOf(finding.site),
      replay: escapeControlCharacters(secrets.redact(commandOf(finding.replay))),
      accept: escapeControlCharacters(JSON.stringify(entry, null, 1).replace(/\n */g, ' ')),
    };
    return formatFinding(section, index, findings.length);
  });
  const known = accepted.map((one) => `${withSource(detailsOf(one, output, secrets).title, one.site)}`);
  return [
    headlineOf(result),
    ...sections,
    [
      ...summaryOf(result),
      ...listOf('Accepted', known),
      ...(findings.length === 0
        ? []
        : [
            'To accept a finding, add its entry to "redisTestCluster": { "explore": { "accept": [] } } in package.json.',
          ]),
    ].join('\n'),
  ].join('\n\n');
}

function headlineOf({ findings, trials, ending }: SuiteResult): string {
  if (findings.length > 0) return `run --explore found ${countWithNoun(findings.length, 'problem')}.`;
  const open = [...trials.values()].filter(({ result }) => UNDECIDED.includes(result)).length;
  const late = ending === 'timeout' ? ' The time was up before it had tried everything.' : '';
  return `run --explore found no problems.${late}${open === 0 ? '' : ` It could not decide ${countWithNoun(open, 'place')}.`}`;
}

function causeOf(finding: SuiteFinding) {
  return finding.fault === 'app-crash' ? 'partial-update' : finding.repeat.cause;
}

function detailsOf(
  finding: SuiteFinding,
  usualOutput: string,
  secrets: Secrets,
): Pick<FindingSection, 'title' | 'story' | 'error' | 'proof' | 'remedy'> {
  if (finding.fault === 'app-crash') {
    const { first, second } = finding.gap;
    const key = argumentText(finding.gap.key, secrets);
    const later = sourceLineOf(finding.later);
    return {
      title: `A crash after ${first.text} would leave ${key} without its TTL`,
      story: formatSteps(
        [
          stepOf(first),
          { note: 'the application crashes', node: '' },
          { ...stepOf(second), fault: 'app-crash' },
        ],
        false,
      ),
      error: [],
      proof: `In the run without faults, the key had no TTL until the next write${later === null ? '' : `, at ${later}`}.`,
      remedy: REMEDIES.oneStep,
    };
  }
  const { repeat, outcome, losses, passing } = finding;
  const { reread, discard } = repeat;
  const steps: CommandStep[] = [
    ...(reread ? [{ ...stepOf(reread.first), lost: 'reply' as const }] : []),
    { ...stepOf(repeat.first), lost: 'reply', fault: 'lost-reply' },
    ...(reread ? [{ ...stepOf(reread.again), isResent: true }] : []),
    { ...stepOf(repeat.again), isResent: true },
  ];
  // A deletion in the same pipeline as the first attempt ran before the retry, so show it there.
  if (discard?.connection === repeat.first.connection) {
    if (discard !== repeat.first) steps.splice(steps.length / 2, 0, { ...stepOf(discard), lost: 'reply' });
  } else if (discard !== undefined) steps.push(stepOf(discard));
  const more = losses - 1;
  return {
    title: repeat.title,
    story: [
      ...formatSteps(steps, false),
      ...(more === 0 ? [] : [`(${more} more ${more === 1 ? 'reply is' : 'replies are'} lost at this place)`]),
    ],
    error: failingLines(outcome, [usualOutput, passing ?? ''], secrets),
    proof:
      passing === null ? null : 'The command passes if the retry has no effect and gets the first reply.',
    remedy:
      discard !== undefined && repeat.cause === 'lost-result' ? REMEDIES.readBeforeDelete : repeat.remedy,
  };
}

function stepOf({
  text,
  reply,
  errorCode = null,
}: Pick<ProxiedWrite, 'text' | 'reply'> & Partial<ProxiedWrite>): CommandStep {
  const flags = {
    isOnReplica: false,
    isOnOldPrimary: false,
    isLate: false,
    isPush: false,
    isWaiting: false,
    isResent: false,
    isPartial: false,
  };
  return {
    ...flags,
    text,
    reply,
    node: '',
    connection: 1,
    phase: 'during',
    lost: null,
    fault: null,
    isError: errorCode !== null,
  };
}

function summaryOf(result: SuiteResult): string[] {
  const { sites, trials, runs, realMs, ending } = result;
  const took = `in ${countWithNoun(runs, 'run')} and ${Math.round(realMs / 1000)} s`;
  const remarks = REMARKS.flatMap(([kind, heading]) =>
    listOf(
      heading,
      [...trials].flatMap(([site, trial]) => (trial.result === kind ? textOf(site) : [])),
    ),
  );
  if (ending === 'replay-without-place')
    return [
      'The command no longer writes at that place, so nothing was tried. Explore again without --replay.',
    ];
  if (ending === 'replay') return [`Replayed one place ${took}.`, ...remarks];
  const harmless = sites.all.filter(isHarmless);
  const left = sites.all.filter((site) => !trials.has(site) && !isHarmless(site));
  const tried = [...trials.values()].filter(
    (trial) => trial.result !== 'not-reached' && trial.result !== 'mixed-up',
  ).length;
  return [
    `Tried ${tried} of ${countWithNoun(sites.all.length, 'place')} that write${sites.all.length === 1 ? 's' : ''} ${took}.`,
    ...remarks,
    ...listOf(
      ending === 'timeout'
        ? 'Not tried, because the time was up (--timeout)'
        : 'Not tried, because of the interruption',
      left.map(textOf),
    ),
    ...(ending === 'timeout' && left.length === 0
      ? [
          'Not tried, because the time was up (--timeout): whether the repeats that no test noticed hide each other.',
        ]
      : []),
    ...(harmless.length === 0
      ? []
      : [`Left out: ${countWithNoun(harmless.length, 'place')} where a repeat only overwrites.`]),
    ...(sites.inTests === 0 ? [] : [`Left out: ${countWithNoun(sites.inTests, 'place')} in test files.`]),
    ...(result.hasTooManyWrites
      ? [`Left out: all after the first ${MAX_RECORDED_WRITES.toLocaleString('en')} writes.`]
      : []),
    ...(result.hasUnseenCommands ? ['Left out: the commands of a connection after CLIENT REPLY.'] : []),
  ];
}

function listOf(heading: string, items: readonly string[]): string[] {
  if (items.length === 0) return [];
  const more = items.length > MAX_LISTED ? [`and ${items.length - MAX_LISTED} more`] : [];
  return [`${heading}:`, ...[...items.slice(0, MAX_LISTED), ...more].map((item) => `  ${item}`)];
}

function textOf(site: WriteSite): string {
  return withSource(site.writes[0].text, site);
}

function withSource(text: string, site: WriteSite): string {
  const source = sourceLineOf(site);
  return source === null ? text : `${source}: ${text}`;
}

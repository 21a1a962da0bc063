/** For a failure that no rule explains: where the run first departs from the one without faults. */
import type { TracedCommand } from '../trace.js';
import type { Evidence } from './evidence.js';
import { type CommandHistory, groupedBy } from './history.js';
import { findSwappedAccesses } from './order-rules.js';

/** Commands that read the clock, so that their replies differ between any two runs. */
const READS_CLOCK = /^(?:TIME|H?P?TTL|H?P?EXPIRETIME|LASTSAVE|OBJECT)/;

const NO_DIFFERENCE =
  'no difference: inside withFaults() the commands and replies are those of the run without faults';

function usual(reply: string | null): string | undefined {
  return reply?.replace(/[\w-]*\d{4}[\w-]*/g, '#');
}

function isInOtherDatabase({ database: one }: TracedCommand, { database: other }: TracedCommand): boolean {
  return one !== null && other !== null && one !== other;
}

export function hasChangedDatabase({ history, asReleased }: Evidence): boolean {
  return (
    !asReleased && history.effective.some((one) => isInOtherDatabase(one, history.counterpartOf(one) ?? one))
  );
}

/**
 * Describes where the run first differs from the run without faults. `isUsual` is true if the nodes ran the
 * same commands with the same results, whatever reached the clients.
 */
export function firstDifference(evidence: Evidence): {
  readonly isUsual: boolean;
  readonly detail?: string;
  readonly subject?: TracedCommand;
} {
  const { history } = evidence;
  const { baseline } = history;
  if (baseline === null) return { isUsual: false };
  const overtaken = new Map(findSwappedAccesses(evidence).map((one) => [one.overtaken.one, one.by.one]));
  const polled = new Set(
    baseline.effective
      .filter(({ wrote }) => !wrote)
      .map(({ fingerprint, reply }) => `${fingerprint} ${reply}`),
  );
  const at = (subject: TracedCommand, text: string) => ({
    subject,
    isUsual: false,
    detail: `first difference: ${subject.text} ${text}`,
  });
  for (const one of history.effective) {
    const counterpart = history.counterpartOf(one);
    const rival = overtaken.get(one);
    if (counterpart === undefined) {
      if (!polled.has(`${one.fingerprint} ${one.reply}`)) return at(one, 'is not sent without faults');
    } else if (!evidence.asReleased && isInOtherDatabase(one, counterpart))
      return at(
        one,
        `ran in database ${one.database}, and without faults in database ${counterpart.database}`,
      );
    else if (!READS_CLOCK.test(one.name) && usual(one.reply) !== usual(counterpart.reply))
      return at(one, `returned ${one.reply}, and without faults ${counterpart.reply}`);
    else if (rival !== undefined) return at(one, `ran after ${rival.text}, and without faults before it`);
  }
  const missing = commandsThatNeverRan(history);
  const first = missing.find(({ wrote }) => wrote) ?? missing[0];
  if (first !== undefined) return { isUsual: false, detail: at(first, 'never ran').detail };
  const unheard = inDelivery(history, baseline);
  return { isUsual: true, detail: unheard === undefined ? NO_DIFFERENCE : `first difference: ${unheard}` };
}

/** The commands that only the run without faults has. */
export function commandsThatNeverRan(history: CommandHistory): TracedCommand[] {
  const paired = new Set(history.effective.map((one) => history.counterpartOf(one)));
  return history.baseline?.effective.filter((one) => !paired.has(one)) ?? [];
}

/**
 * Describes a reply or Pub/Sub message that reached the clients differently than in the run without faults
 * (`baseline`). Returns undefined if there is none.
 */
function inDelivery(history: CommandHistory, baseline: CommandHistory): string | undefined {
  const lost = history.effective.find((one) => one.lost !== null);
  if (lost !== undefined) return `the reply to ${lost.text} never arrived`;
  const late = history.effective.find((one) => one.phase === 'after');
  if (late !== undefined) return `${late.text} ran only after withFaults()`;
  const heardIn = ({ sent }: CommandHistory): TracedCommand[] =>
    sent.filter((one) => one.isPassive && !one.isOnSentinel && one.reply !== null && one.lost === null);
  const kindOf = ({ signatures }: TracedCommand): string => signatures.at(-1) as string;
  const heard = groupedBy(heardIn(history), kindOf);
  for (const expected of heardIn(baseline)) {
    const { text, reply, role } = expected;
    const one = heard.get(kindOf(expected))?.shift();
    if (one === undefined)
      return role === 'push'
        ? `the ${text} never arrived`
        : `${text} got no reply, and without faults ${reply}`;
    if (usual(one.reply) !== usual(reply))
      return `${one.text} ${role === 'push' ? 'was' : 'returned'} ${one.reply}, and without faults ${reply}`;
  }
  const [extra] = [...heard.values()].flat();
  if (extra === undefined) return undefined;
  return `${extra.role === 'push' ? 'the' : 'the reply to'} ${extra.text} does not arrive without faults`;
}

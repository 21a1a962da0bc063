/** For a failure that no rule explains: where the run first departs from the one without faults. */
import type { Exchange } from '../trace.js';
import type { Evidence } from './evidence.js';
import { inversionsOf } from './order-rules.js';

/** Their replies differ between any two runs. */
const READS_CLOCK = /^(?:TIME|H?P?TTL|H?P?EXPIRETIME|LASTSAVE|OBJECT)/;

/** `isUsual`: there is no difference. */
export function firstDifference(evidence: Evidence): {
  readonly isUsual: boolean;
  readonly detail?: string;
  readonly subject?: Exchange;
} {
  const { history } = evidence;
  const { baseline } = history;
  if (baseline === null) return { isUsual: false };
  const usual = (reply: string | null): string | undefined => reply?.replace(/[\w-]*\d{4}[\w-]*/g, '#');
  const overtaken = new Map(inversionsOf(evidence).map((one) => [one.overtaken.one, one.by.one]));
  const polled = new Set(
    baseline.effective
      .filter(({ wrote }) => !wrote)
      .map(({ fingerprint, reply }) => `${fingerprint} ${reply}`),
  );
  const at = (subject: Exchange, text: string) => ({
    subject,
    isUsual: false,
    detail: `first difference: ${subject.text} ${text}`,
  });
  for (const one of history.effective) {
    const counterpart = history.counterpartOf(one);
    const rival = overtaken.get(one);
    if (counterpart === undefined) {
      if (!polled.has(`${one.fingerprint} ${one.reply}`)) return at(one, 'is not sent without faults');
    } else if (!READS_CLOCK.test(one.name) && usual(one.reply) !== usual(counterpart.reply))
      return at(one, `returned ${one.reply}, and without faults ${counterpart.reply}`);
    else if (rival !== undefined) return at(one, `ran after ${rival.text}, and without faults before it`);
  }
  const paired = new Set(history.effective.map((one) => history.counterpartOf(one)));
  const missing = baseline.effective.filter((one) => !paired.has(one));
  const first = missing.find(({ wrote }) => wrote) ?? missing[0];
  if (first === undefined)
    return {
      isUsual: true,
      detail:
        'no difference: inside withFaults() the commands and replies are those of the run without faults',
    };
  return { isUsual: false, detail: at(first, 'never ran').detail };
}

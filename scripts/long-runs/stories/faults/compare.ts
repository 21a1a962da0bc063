/** What differs between the two results of a fault story, and which of that the manual explains. */
import type { Job, JobResult } from './job.js';
import { NO_REPLY, type WriteResult } from './play.js';

const LATE_RETRANSMISSION = 'TCP retransmits some time after a partition has healed';
const RELAY_DIES = 'on an engine, what a partition holds dies with its sender';

export interface Difference {
  readonly text: string;
  readonly knownCause?: string | undefined;
}

export function differencesOf({ plan, reference }: Job, sides: JobResult): Difference[] {
  const [builtIn, real] = [sides.builtIn.result, sides.real.result];
  if (typeof builtIn === 'string') return [{ text: `built-in: ${builtIn}` }];
  if (typeof real === 'string') return [{ text: `real: ${real}` }];
  const differences: Difference[] = [];
  const compare = (what: string, ours: unknown, theirs: unknown, knownCause?: string): void => {
    if (ours !== theirs) differences.push({ text: `${what}: built-in ${ours}; real ${theirs}`, knownCause });
  };
  compare('primary', builtIn.primary, real.primary);
  for (const [name, ours] of Object.entries(builtIn.writes)) {
    const theirs = real.writes[name] as WriteResult;
    const isRetransmitted = reference === 'packet-loss' && ours.outlastedFault && theirs.outlastedFault;
    const areAnswered = ours.reply !== NO_REPLY && theirs.reply !== NO_REPLY;
    const isLostInRelay =
      reference === 'engine' && plan.healsAfterCrash && name.endsWith(':behind') && ours.survived;
    const cause = isLostInRelay
      ? RELAY_DIES
      : isRetransmitted && areAnswered
        ? LATE_RETRANSMISSION
        : undefined;
    compare(name, wordsOf(ours), wordsOf(theirs), cause);
  }
  // A known cause for the other writes during the partition also explains those of the client that writes all the time.
  const cause = differences.find(({ knownCause }) => knownCause !== undefined)?.knownCause;
  if (!plan.racesWithStream)
    compare('the stream lost writes', builtIn.streamLostWrites, real.streamLostWrites, cause);
  const [listed, lost] = [sides.listedKeys, builtIn.lostKeys].map((keys) => keys.toSorted().join(' '));
  if (listed !== lost)
    differences.push({ text: `lostWrites() lists [${listed}], but clients miss [${lost}]` });
  return differences;
}

function wordsOf({ reply, survived }: WriteResult): string {
  return `${reply}, ${survived ? 'kept' : 'absent'}`;
}

/** Explains the events of a Sentinel, which are named as in its log. */
import type { ApiEvent } from '../kit/report/api-event.js';

/** `%` stands for the node that the event is about. */
const MEANINGS: Readonly<Record<string, string>> = {
  '+monitor': 'starts to monitor %',
  '-monitor': 'no longer monitors %',
  '+reset-master': 'forgets everything about % and its replicas',
  '+slave': 'lists % as a replica',
  '+sentinel': 'discovers the Sentinel %',
  '+reboot': 'notices that % has restarted',
  '+sdown': 'gets no reply from %: subjectively down',
  '-sdown': 'gets replies from % again',
  '+odown': 'has a quorum that % is down: objectively down',
  '-odown': 'no longer has a quorum that % is down',
  '+tilt': 'has stalled or seen the clock jump, and will only observe for 30 s',
  '-tilt': 'acts again',
  '+try-failover': 'tries to replace %',
  '+elected-leader': 'leads the failover of %',
  '-failover-abort-not-elected': 'gives up: too few votes',
  '-failover-abort-no-good-slave': 'gives up: no replica can be promoted',
  '-failover-abort-slave-timeout': 'gives up: the replica was not promoted in time',
  '-failover-abort-master-timeout': 'gives up: the primary did not hand over in time',
  '+failover-state-select-slave': 'looks for the best replica',
  '+selected-slave': 'selects %',
  '+failover-state-send-slaveof-noone': 'tells % to become the primary',
  '+failover-state-wait-promotion': 'waits until % says that it is the primary',
  '+promoted-slave': 'sees % as the new primary',
  '+failover-state-reconf-slaves': 'starts to point the other replicas at the new primary',
  '+slave-reconf-sent': 'tells % to replicate the new primary',
  '+slave-reconf-sent-be': 'tells % once more to replicate the new primary',
  '-slave-reconf-sent-timeout': 'stops waiting for %',
  '+slave-reconf-inprog': 'sees % synchronize with the new primary',
  '+slave-reconf-done': 'sees % in sync with the new primary',
  '+failover-end': 'has finished the failover',
  '+failover-end-for-timeout': 'ends the failover without the remaining replicas',
  '+config-update-from': 'learns of the new primary from the Sentinel %',
  '+convert-to-slave': 'makes % a replica, which drops the writes that only it has',
  '+fix-slave-config': 'points % at the right primary',
  '-role-change': 'sees % in another role than expected',
  '+role-change': 'sees % in the expected role',
};

/** What the timeline's filter matches: the name of a Sentinel's event, or else the kind. */
export function filterTopicOf({ kind, event }: ApiEvent): string {
  return event.kind === 'sentinel' ? event.event : kind;
}

const named = (pattern: RegExp): string[] => Object.keys(MEANINGS).filter((name) => pattern.test(name));

export const SENTINEL_GROUPS: Readonly<Record<string, readonly string[]>> = {
  'Failure detection': named(/[so]down|tilt|reboot/),
  Elections: ['+new-epoch', '+vote-for-leader', ...named(/try-failover|elected/)],
  Failover: [
    'promoted',
    '+switch-master',
    ...named(/failover-(?:state|end|abort)|(?:selected|promoted)-slave|reconf|config-update/),
  ],
  Roles: ['promoted', 'became-replica', '+switch-master', ...named(/role-change|convert|fix-slave/)],
  Discovery: named(/^.(?:monitor|reset-master|slave|sentinel)$/),
};

/** @param labelOf takes `host:port`, or the ID of a Sentinel. @returns null for an event that has no explanation. */
export function explainSentinelEvent(
  event: string,
  text: string,
  labelOf: (nameOrId: string) => string,
): string | null {
  const words = text.split(' ');
  const at = (index: number): string => labelOf(`${words[index]}:${words[index + 1]}`);
  if (event === '+switch-master') return `gives clients ${at(3)} instead of ${at(1)} from now on`;
  if (event === '+new-epoch') return `enters epoch ${text}`;
  if (event === '+vote-for-leader') return `votes for ${labelOf(words[0] ?? '')} in epoch ${words[1]}`;
  return Object.hasOwn(MEANINGS, event) ? (MEANINGS[event] as string).replace('%', () => at(2)) : null;
}

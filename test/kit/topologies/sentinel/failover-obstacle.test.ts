import { expect, it } from 'vitest';
import { type SentinelGroup, type SentinelOptions, startSentinel } from '../../../../src/index.js';

const nothing = () => undefined;

it.each<[string, SentinelOptions, (group: SentinelGroup) => unknown]>([
  ['down-after-milliseconds (30000) has not passed yet', { downAfter: '30s' }, nothing],
  ['too few Sentinels run for the quorum', { quorum: 3 }, ({ sentinels }) => sentinels[0]!.kill()],
  [
    'a leader needs the votes of 2 Sentinels, a majority of all',
    { sentinels: 2, quorum: 1 },
    ({ sentinels }) => sentinels[0]!.pause(),
  ],
  [
    'a partition keeps every Sentinel from the 2 votes that it needs',
    { sentinels: 2 },
    (group) => group.partition([group.sentinels[0]!], [group.sentinels[1]!]),
  ],
  ['no replica is running', { replicas: 0 }, nothing],
  ['every running replica has replica-priority 0', { config: { 'replica-priority': 0 } }, nothing],
  [
    'a partition separates the Sentinels from the replicas',
    { replicas: 1 },
    (group) => group.partition([group.nodes[1]!]),
  ],
  [
    'TILT mode, after a pause or a clock jump, holds back 1 Sentinel',
    { sentinels: 1 },
    ({ sentinels }) => sentinels[0]!.jumpClock('1m'),
  ],
])('a timeout names why a dead primary is not replaced: %s', async (reason, options, prepare) => {
  await using group = await startSentinel({ clock: 'manual', seed: 1, downAfter: '1s', ...options });
  await prepare(group);
  await group.advance('6s');
  await group.primary.kill();
  const { message } = await group.waitFor('ok', { timeout: '4s' }).catch((error) => error);
  expect(message.split('\n')[0].split(': ').at(-1)).toBe(reason);
});

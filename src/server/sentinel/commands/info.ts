/** INFO on a Sentinel. */

import type { CommandHandler } from '../../commands/command.js';
import type { CommandContext } from '../../commands/context.js';
import { keywordOf } from '../../commands/keywords.js';
import { since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { type Reply, VerbatimReply } from '../../resp/reply.js';
import { sentinelOf } from '../sentinel.js';
import type { SentinelState } from '../state.js';

const SHARED_SECTIONS = ['server', 'clients', 'stats', 'cpu'];
const countsTilts = since({ redis: '8.2', valkey: '9.0' });

/**
 * Answers INFO. The sections that a Sentinel shares with data nodes come from their handler, `dataNodeInfo`.
 */
export function sentinelInfo(
  context: CommandContext,
  argv: readonly ByteString[],
  dataNodeInfo: CommandHandler,
): Reply {
  const asked = argv.slice(1).map((section) => keywordOf(section));
  const wantsAll =
    asked.length === 0 || ['all', 'everything', 'default'].some((word) => asked.includes(word));
  const shared = SHARED_SECTIONS.filter((section) => wantsAll || asked.includes(section));
  const reply = shared.length === 0 ? null : dataNodeInfo(context, ['info', ...shared]);
  const texts = reply instanceof VerbatimReply ? [reply.text] : [];
  if (wantsAll || asked.includes('sentinel')) texts.push(sentinelSection(sentinelOf(context.node)));
  return texts.join('\r\n');
}

function sentinelSection(state: SentinelState): string {
  const { primaries, isTilted } = state;
  const lines = [
    '# Sentinel',
    `sentinel_masters:${primaries.size}`,
    `sentinel_tilt:${Number(isTilted)}`,
    `sentinel_tilt_since_seconds:${isTilted ? Math.trunc((state.nowMs - state.tiltAtMs) / 1000) : -1}`,
    ...(countsTilts(state.node.version) ? [`sentinel_total_tilt:${state.tiltCount}`] : []),
    'sentinel_running_scripts:0',
    'sentinel_scripts_queue_length:0',
    `sentinel_simulate_failure_flags:${Number(state.crashesAfterElection) + 2 * Number(state.crashesAfterPromotion)}`,
    ...[...primaries.values()].map(({ name, isOdown, isSdown, address, replicas, sentinels }, index) => {
      const status = isOdown ? 'odown' : isSdown ? 'sdown' : 'ok';
      const { host, port } = state.clientView(address);
      return `master${index}:name=${name},status=${status},address=${host}:${port},slaves=${replicas.size},sentinels=${sentinels.size + 1}`;
    }),
  ];
  return `${lines.join('\r\n')}\r\n`;
}

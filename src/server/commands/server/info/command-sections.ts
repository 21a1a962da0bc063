/** INFO commandstats, errorstats and latencystats: what happened by command and by error code. */
import { formatPercentile } from '../../../config/list-directives.js';
import type { CommandContext, CommandStats } from '../../context.js';
import { lacksSubcommandEntries } from '../../table-before-70.js';
import type { InfoLines } from './section.js';

export function commandStatsSection({ node }: CommandContext): InfoLines {
  // Since 7.2, a command that is still blocked in its first call has no line yet.
  const counted = [
    ...(lacksSubcommandEntries(node.version) ? byContainer(node.stats.commands) : node.stats.commands),
  ].filter(([, { calls, rejected, failed }]) => calls + rejected + failed > 0);
  return counted.map(([command, { calls, microseconds, rejected, failed, slow }]) => {
    const slowText =
      slow === undefined
        ? ''
        : `,slowlog_count=${slow.count},slowlog_time_ms_sum=${slow.sumMs.toFixed(2)},slowlog_time_ms_max=${slow.maxMs.toFixed(2)}`;
    const perCall = calls === 0 ? 0 : microseconds / calls;
    return [
      `cmdstat_${safeName(command)}`,
      `calls=${calls},usec=${Math.round(microseconds)},usec_per_call=${perCall.toFixed(2)},rejected_calls=${rejected},failed_calls=${failed}${slowText}`,
    ] as const;
  });
}

function byContainer(commands: ReadonlyMap<string, CommandStats>): Map<string, CommandStats> {
  const sums = new Map<string, CommandStats>();
  for (const [fullName, stats] of commands) {
    const [name = ''] = fullName.split('|');
    const sum = sums.get(name);
    if (sum === undefined) sums.set(name, { ...stats });
    else
      for (const counter of ['calls', 'microseconds', 'rejected', 'failed'] as const)
        sum[counter] += stats[counter];
  }
  return sums;
}

export function errorStatsSection({ node }: CommandContext): InfoLines {
  return [...node.stats.errors]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([code, count]) => [`errorstat_${safeName(code)}`, `count=${count}`] as const);
}

export function latencyStatsSection({ node }: CommandContext): InfoLines {
  const { values } = node.config;
  if (!values['latency-tracking']) return [];
  const lines: (readonly [string, string])[] = [];
  for (const [command, { histogram }] of node.stats.commands) {
    if (histogram === null) continue;
    const percentiles = values['latency-tracking-info-percentiles'].map(
      (each) => `p${formatPercentile(each)}=${(histogram.percentile(each) / 1000).toFixed(3)}`,
    );
    lines.push([`latency_percentiles_usec_${safeName(command)}`, percentiles.join(',')]);
  }
  return lines;
}

/** Replaces the characters that are separators in INFO (getSafeInfoString in server.c). */
function safeName(name: string): string {
  return name.replace(/[#:\n\r]/g, '_');
}

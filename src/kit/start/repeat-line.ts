import type { TopologyKind } from '../../api/capabilities.js';
import { TOPOLOGIES } from '../../api/topologies.js';
import { redactDirective } from '../../base/secrets.js';
import type { ResolvedClusterOptions } from './cluster-options.js';

/** Options that do not change what the nodes do. */
const IRRELEVANT = new Set(['onLog', 'report', 'port']);
const LONGEST_VALUE = 500;

/**
 * The line of code that repeats this start. Options with secrets, files or functions cannot be printed:
 * `...options` stands for them.
 */
export function startCallText(topology: TopologyKind, options: ResolvedClusterOptions): string {
  const { given, seed, startTimeMs, clock, engine, bus, strict } = options;
  const { hasClusterMode, startFunction } = TOPOLOGIES[topology];
  const entries = Object.entries({
    ...given,
    ...(!strict && { strict }),
    startTime: startTimeMs ?? undefined,
    seed,
  }).filter(
    ([name, value]) => value !== undefined && !IRRELEVANT.has(name) && (hasClusterMode || name !== 'masters'),
  );
  const printed = entries.flatMap(([name, value]) => {
    const code =
      ['files', 'password', 'sentinelConfig'].includes(name) ||
      (name === 'config' && hasSecrets(options.config))
        ? undefined
        : codeOf(value);
    return code === undefined || code.length > LONGEST_VALUE ? [] : `${name}: ${code}`;
  });
  if (printed.length < entries.length) printed.unshift('...options');
  const call = `await ${startFunction}({ ${printed.join(', ')} })`;
  if (engine !== null || bus === 'tcp') return `${call} // timing varies between runs`;
  return clock === 'flowing' ? `${call} // timing repeats exactly only with clock: 'manual'` : call;
}

/** True when these directives must not be printed. */
export function hasSecrets(config: object = {}): boolean {
  const lines = Object.entries(config).map(([name, value]) => `${name} ${[value].flat().join(' ')}`);
  return lines.some((line) => redactDirective(line) !== line);
}

/** A value as JavaScript source; undefined for a function. */
function codeOf(value: unknown): string | undefined {
  if (typeof value === 'string' && /^[\w.-]*$/.test(value)) return `'${value}'`;
  return JSON.stringify(value, (_, part: unknown) => (typeof part === 'bigint' ? String(part) : part));
}

/** Warns when the option `files` has a configuration file that no node reads. */

import { posix } from 'node:path';
import type { TopologyKind } from '../../api/capabilities.js';
import { TOPOLOGIES } from '../../api/topologies.js';
import { describeValue } from '../../base/arguments.js';
import { warnOnce } from '../../runtime/warn-once.js';
import { DIRECTIVES } from '../../server/config/directives.js';
import { asBuffer } from '../../server/resp/byte-string.js';
import { configuredDirective } from '../backends/backend.js';
import type { ResolvedClusterOptions } from './cluster-options.js';

/** The file that CONFIG REWRITE writes on a built-in node, and that each start of the node reads. */
const REWRITTEN = '/redis.conf';

export function warnOfUnreadConfig(options: ResolvedClusterOptions, topology: TopologyKind): void {
  const { config, files, engine, formed } = options;
  const nodesConf = posix.basename(configuredDirective(config, 'cluster-config-file') || 'nodes.conf');
  const replaced = Object.keys(files).find((name) => posix.basename(name) === nodesConf);
  if (replaced !== undefined && formed && TOPOLOGIES[topology].hasClusterMode)
    warnOnce(
      `No node reads ${describeValue(replaced)} from the option files, because the start writes its own. To copy its shards and slots, remove it there, and pass its text as the option layout.`,
    );
  // An included file can include others, also by a pattern.
  if ('include' in config) return;
  const named = Object.values(config)
    .flat()
    .map((value) => posix.basename(String(value)));
  for (const [name, content] of Object.entries(files)) {
    if (!name.endsWith('.conf') || named.includes(posix.basename(name))) continue;
    if (engine === null && posix.resolve('/data', configuredDirective(config, 'dir'), name) === REWRITTEN)
      continue;
    const words = asBuffer(content)
      .toString('latin1')
      .toLowerCase()
      .split('\n')
      .map((line) => line.trim().split(/\s/, 1).join());
    // A sentinel.conf has directives for Sentinels, which the option config does not take.
    if (words.some((word) => Object.hasOwn(DIRECTIVES, word)) && !words.includes('sentinel'))
      warnOnce(
        `No node reads ${describeValue(name)} from the option files. Remove it there, and put its directives into the option config, as in config: { maxmemory: '10mb' }.`,
      );
  }
}

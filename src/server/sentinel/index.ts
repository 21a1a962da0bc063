/** Sentinel mode. It is passed to a node as an option, so that data nodes do not load it. */
import type { SentinelMode } from '../node/node.js';
import { sentinelCommandsOf } from './commands/table.js';
import { Sentinel } from './sentinel.js';

export { sentinelOf } from './sentinel.js';

export const sentinelMode: SentinelMode = {
  commandsOf: sentinelCommandsOf,
  create: (node, host) => new Sentinel(node, host),
};

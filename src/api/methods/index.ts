/** Every method, by its name in the control protocol. A prefix names the handle: `node.`, `fault.`, `move.`, `message.`. */

import { ownValue } from '../../base/own-values.js';
import type { TopologyKind } from '../capabilities.js';
import type { Method, Methods } from '../method.js';
import { CLIENT_METHODS } from './clients.js';
import { DATA_METHODS } from './data.js';
import { DRILL_METHODS } from './drills.js';
import { EVENT_METHODS } from './events.js';
import { FAULT_METHODS } from './faults.js';
import { HOSTNAME_METHODS } from './hostnames.js';
import { NODE_METHODS } from './nodes.js';
import { TIME_METHODS } from './time.js';
import { SENTINEL_METHODS, STANDALONE_METHODS, TOPOLOGY_METHODS } from './topology.js';

export const METHODS = {
  ...TIME_METHODS,
  ...NODE_METHODS,
  ...DATA_METHODS,
  ...FAULT_METHODS,
  ...HOSTNAME_METHODS,
  ...CLIENT_METHODS,
  ...TOPOLOGY_METHODS,
  ...EVENT_METHODS,
  ...DRILL_METHODS,
};

export type MethodName = keyof typeof METHODS;

const BY_TOPOLOGY: Readonly<Record<TopologyKind, Methods>> = {
  cluster: METHODS,
  standalone: { ...METHODS, ...STANDALONE_METHODS },
  sentinel: { ...METHODS, ...SENTINEL_METHODS },
};

export function methodOf(name: string, topology: TopologyKind = 'cluster'): Method | undefined {
  const methods = BY_TOPOLOGY[topology];
  return ownValue(methods, name);
}

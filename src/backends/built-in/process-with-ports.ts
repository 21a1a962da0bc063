/** A process that does not run yet, and the ports that are bound for it. */

import type { NodePorts } from '../../io/node-ports.js';
import type { NodeProcess } from '../../network/node-process.js';

export interface ProcessWithPorts {
  readonly process: NodeProcess;
  readonly ports: NodePorts;
}

/** A process that does not run yet, and the ports that are bound for it. */
import type { NodeProcess } from '../../network/node-process.js';
import type { NodePorts } from './node-ports.js';

export interface ProcessWithPorts {
  readonly process: NodeProcess;
  readonly ports: NodePorts;
}

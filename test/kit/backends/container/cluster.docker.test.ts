import { behavesAsCluster } from '../on-every-engine.js';
import { describeInContainer, engine } from './in-container.js';

/** They need faults between nodes, which a container refuses. */
const without = [
  'aborts a migration whose promoted source',
  'injects client and bus faults',
  "freezes a node's view",
];

describeInContainer('a cluster', { without }, () => behavesAsCluster(engine));

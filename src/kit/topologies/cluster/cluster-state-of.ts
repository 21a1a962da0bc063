export { stateOf } from '../../testkit/nodes/cluster-state-of.js';

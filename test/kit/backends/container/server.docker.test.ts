import { defineServerTests } from '../../topologies/standalone/on-every-backend.js';
import { defineServerControlTests } from '../on-every-engine.js';
import { describeInContainer, engine } from './in-container.js';

/** These tests need faults between nodes, which a container refuses. */
const without = [
  'lets the old primary accept a write after a failover during a partition',
  'is in sync when a lagging replica',
];

describeInContainer('startServer()', { without }, () => {
  defineServerTests(() => ({ engine, clock: 'flowing' }));
  defineServerControlTests(engine);
});

import { defineGroupTests } from '../../topologies/sentinel/on-every-backend.js';
import { describeInContainer, engine } from './in-container.js';

const without = [
  // These call partition() or lag(), which a container refuses.
  'applies a partition',
  'is in sync when a lagging replica',
  'serves clients, ages and restores data',
  // A server in a container listens on all interfaces, so the wrong loopback address reaches it too.
  'starts with a wrong replica-announce-ip',
];

// The tests mostly wait for the Sentinels' timers.
describeInContainer('startSentinel()', { without, concurrent: true }, () =>
  defineGroupTests({ engine, downAfter: '5s' }),
);

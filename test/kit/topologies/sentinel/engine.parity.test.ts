import { describe } from 'vitest';
import { needs, redisServer } from '../../../support/needs.js';
import { behavesAsGroup } from './on-every-backend.js';

const engine = redisServer();

// The tests mostly wait for the Sentinels' timers.
describe('startSentinel() on an engine', { ...needs(engine), concurrent: true, timeout: 90_000 }, () =>
  behavesAsGroup({ engine: engine.path, downAfter: '5s' }),
);

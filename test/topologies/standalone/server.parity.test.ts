import { describe } from 'vitest';
import { needs, redisServer } from '../../support/needs.js';
import { behavesAsServer } from './on-every-backend.js';

const engine = redisServer();

describe('startServer() on an engine', needs(engine), () =>
  behavesAsServer(() => ({ engine: engine.path, clock: 'flowing' })),
);

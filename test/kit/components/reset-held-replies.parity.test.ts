/** resetConnections() on a connection to a real server whose reply a fault holds back. */
import { describe } from 'vitest';
import { needs, redisServer } from '../../support/needs.js';
import { resetsHeldReplies } from './reset-held-replies.js';

const engine = redisServer();

describe('resetConnections() on real servers', { ...needs(engine), timeout: 60_000 }, () => {
  resetsHeldReplies({ options: { engine: engine.path } });
});

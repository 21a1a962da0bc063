/** The real servers that release-specific behaviour is compared with. */
import { type Program, redisServer, server } from './needs.js';

/** The server of the parity tests and the newest releases. Pass each to `needs()`. */
export function everyServer(): Program[] {
  return [redisServer(), server('valkey-server-9.1'), server('redis-server-8.6')];
}

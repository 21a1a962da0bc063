/** Recognises a Redis client by its code, or by the first bytes that it sends. */
import { captureCallSites } from '../../runtime/call-sites.js';

const CLIENT =
  /[\\/]node_modules[\\/](ioredis|iovalkey|redis|@(node-)?redis[\\/]client|@valkey[\\/]client)[\\/]/;
/** Enough to get from the router through tls.connect() and the wrappers of other tools. */
const FRAMES = 24;

export function isCalledByRedisClient(): boolean {
  return captureCallSites(isCalledByRedisClient, FRAMES).some((site) =>
    CLIENT.test(site.getFileName() ?? ''),
  );
}

/** Whether the bytes begin a command in RESP. */
export function beginsCommand(bytes: Uint8Array): boolean {
  return /^\*\d+\r\n(\$|$)/.test(Buffer.from(bytes.subarray(0, 16)).toString('latin1'));
}

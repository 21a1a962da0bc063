/** Recognises Redis and HTTP clients by the call stack, or by the first bytes that they send. */
import { captureCallSites } from '../../runtime/call-sites.js';
import { isClientFile } from '../../runtime/client-files.js';

const HTTP_CLIENT = /^node:(_http_|https?$|internal\/(http|deps\/undici))|[\\/]node_modules[\\/]undici[\\/]/;
/** Matches the stack frames to skip in the search for the calling client: this package's and node:net's. */
const INTERNAL_FRAME =
  /^$|^node:net$|[\\/](src[\\/](kit|interception|drills|explore|runtime|thread)|\.build)[\\/]/;
/** The number of stack frames to capture: enough to see past tls.connect() and other tools' wrappers. */
const FRAMES = 24;

/** The files of Redis clients that are on the stack. */
export function callingClientFiles(): string[] {
  return captureCallSites(callingClientFiles, FRAMES)
    .map((site) => site.getFileName() ?? '')
    .filter(isClientFile);
}

export function isCalledByRedisClient(): boolean {
  return callingClientFiles().length > 0;
}

/**
 * Whether an HTTP client is opening the connection. Only the direct caller or a request's createConnection()
 * counts, because a request handler deeper in the stack may connect to Redis.
 */
export function isCalledByHttpClient(): boolean {
  const files = captureCallSites(isCalledByHttpClient, FRAMES).map((site) => site.getFileName() ?? '');
  const [caller = '', next = ''] = files.filter((file) => !INTERNAL_FRAME.test(file));
  return HTTP_CLIENT.test(caller) || /^node:(_http_|internal\/http\/)(client|agent)$/.test(next);
}

/**
 * Matches inline Redis commands that no other protocol begins with. The commands of memcached are in lower
 * case, and an HTTP GET ends with a version.
 */
const INLINE_COMMAND =
  /^(PING|DBSIZE|INFO( \w+)?|AUTH (?!TLS|SSL|PLAIN|LOGIN).+|HELLO [23].*|SELECT \d+|(DEL|EVAL|EXPIRE|HSET|INCR|KEYS|[LR]PUSH|MSET|PUBLISH|SADD|SET|SUBSCRIBE|XADD|ZADD|CONFIG [GS]ET) .+|GET [^\s/]\S*|MULTI|MONITOR)\r?\n/;
const INLINE_IN_ANY_CASE = /^(flushall|flushdb)\b|^(ping|config set .+)\r\n/i;

/** Whether the bytes are too few to tell if they begin a command in RESP. */
export function isIncompleteRespHeader(bytes: Buffer): boolean {
  return /^\*\d{0,10}\r?$/.test(bytes.toString('latin1', 0, 16));
}

/** Whether the bytes begin a command in RESP, or a usual one in the inline form. */
export function startsWithRedisCommand(bytes: Uint8Array): boolean {
  const text = Buffer.from(bytes.subarray(0, 256)).toString('latin1');
  return /^\*\d+\r\n(\$|$)/.test(text) || INLINE_COMMAND.test(text) || INLINE_IN_ANY_CASE.test(text);
}

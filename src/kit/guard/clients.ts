/** Recognises a client by its code, or by the first bytes that it sends. */
import { captureCallSites } from '../../runtime/call-sites.js';
import { isClientFile } from '../../runtime/client-files.js';

const HTTP_CLIENT = /^node:(_http_|https?$|internal\/(http|deps\/undici))|[\\/]node_modules[\\/]undici[\\/]/;
/** The frames between a client and this function: those of this package, of its built files, and of Node.js's sockets. */
const PLUMBING = /^$|^node:net$|[\\/](src[\\/](kit|runtime|thread)|\.build)[\\/]/;
/** Enough to get from the router through tls.connect() and the wrappers of other tools. */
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

/** Only the direct caller counts, or a request's own createConnection(), since the handler of a request may connect to Redis. */
export function isCalledByHttpClient(): boolean {
  const files = captureCallSites(isCalledByHttpClient, FRAMES).map((site) => site.getFileName() ?? '');
  const [caller = '', next = ''] = files.filter((file) => !PLUMBING.test(file));
  return HTTP_CLIENT.test(caller) || /^node:(_http_|internal\/http\/)(client|agent)$/.test(next);
}

/** Words that no other protocol begins with. Those of memcached are in lower case, and HTTP has a version behind its GET. */
const INLINE_COMMAND =
  /^(PING|DBSIZE|INFO( \w+)?|AUTH (?!TLS|SSL|PLAIN|LOGIN).+|HELLO [23].*|SELECT \d+|(DEL|EVAL|EXPIRE|HSET|INCR|KEYS|[LR]PUSH|MSET|PUBLISH|SADD|SET|SUBSCRIBE|XADD|ZADD|CONFIG [GS]ET) .+|GET [^\s/]\S*|MULTI|MONITOR)\r?\n/;
const INLINE_IN_ANY_CASE = /^(flushall|flushdb)\b|^(ping|config set .+)\r\n/i;

/** Whether the bytes are too few to tell if they begin a command in RESP. */
export function isPartOfHeader(bytes: Buffer): boolean {
  return /^\*\d{0,10}\r?$/.test(bytes.toString('latin1', 0, 16));
}

/** Whether the bytes begin a command in RESP, or a usual one in the inline form. */
export function beginsCommand(bytes: Uint8Array): boolean {
  const text = Buffer.from(bytes.subarray(0, 256)).toString('latin1');
  return /^\*\d+\r\n(\$|$)/.test(text) || INLINE_COMMAND.test(text) || INLINE_IN_ANY_CASE.test(text);
}

/** A reply as one short line for reports. Aggregates are only counted, since they may be large or contain passwords. */
import { redactText } from '../../../base/secrets.js';
import { type ByteString, detachedCopy } from '../../../server/resp/byte-string.js';
import { LongBytes } from '../../../server/resp/long-bytes.js';
import { ErrorReply, RawReply, type Reply } from '../../../server/resp/reply.js';

const LONGEST = 160;
/**
 * Matches MOVED and ASK errors. A failover under traffic causes thousands of these, and they need no search
 * for secrets.
 */
const REDIRECT = /^(?:MOVED|ASK) \d+ [\w.-]+:\d+$/;

/** The code of an error reply, or of the first error in the reply to EXEC. */
export function errorCodeIn(reply: Reply): ByteString | null {
  const error = Array.isArray(reply) ? reply.find((item) => item instanceof ErrorReply) : reply;
  if (error instanceof RawReply) return /^-(\w+)/.exec(error.bytes)?.[1] ?? null;
  return error instanceof ErrorReply ? error.code : null;
}

export function replySummaryOf(reply: Reply): ByteString {
  if (reply === null) return '(nil)';
  if (typeof reply === 'string') return `"${shortened(reply)}"`;
  if (typeof reply !== 'object') return `(integer) ${reply}`;
  if (Array.isArray(reply)) {
    const error = errorCodeIn(reply);
    return error === null ? elements(reply.length) : `${elements(reply.length)} with the error ${error}`;
  }
  if (reply instanceof LongBytes) return `(${reply.length} bytes)`;
  switch (reply.kind) {
    case 'error':
      return shortened(REDIRECT.test(reply.text) ? reply.text : redactText(reply.text));
    case 'simple':
    case 'big-number':
      return shortened(reply.text);
    case 'verbatim':
      return replySummaryOf(reply.text);
    case 'double':
    case 'boolean':
      return String(reply.value);
    case 'map':
      return elements(reply.flat.length);
    case 'set':
    case 'push':
      return elements(reply.items.length);
    case 'attribute':
      return replySummaryOf(reply.reply);
    case 'raw':
      return summaryOfEncoded(reply.bytes);
    case 'null-array':
      return '(nil)';
    default:
      return '(push messages)';
  }
}

/** @param bytes the start of a reply in RESP2 or RESP3. */
function summaryOfEncoded(bytes: ByteString): ByteString {
  const [header = ''] = bytes.split('\r\n', 1);
  const [type = '', text] = [header[0], header.slice(1)];
  if (type === ':') return `(integer) ${text}`;
  if (type === '_' || ('$*'.includes(type) && text === '-1')) return '(nil)';
  if ('$='.includes(type)) return replySummaryOf(bytes.slice(header.length + 2).slice(0, Number(text)));
  if ('*~>%'.includes(type)) return elements(Number(text) * (type === '%' ? 2 : 1));
  return shortened(type === '-' ? redactText(text) : text);
}

function elements(count: number): string {
  return `(${count} element${count === 1 ? '' : 's'})`;
}

function shortened(text: ByteString): ByteString {
  return text.length <= LONGEST ? text : `${detachedCopy(text.slice(0, LONGEST))}...`;
}

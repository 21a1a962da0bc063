import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  decodeReplyItem,
  encodeReplyItem,
  type ReplyBuilder,
  ReplyDecoder,
} from '../../../src/server/resp/reply-decoder.js';

const REPLIES = [
  '+OK\r\n',
  '-ERR no\r\n',
  ':-1\r\n',
  '_\r\n',
  ',1.5\r\n',
  '#t\r\n',
  '(123\r\n',
  '$-1\r\n',
  '*-1\r\n',
  '*0\r\n',
  '$0\r\n\r\n',
  '$4\r\n\r\n\xff\0\r\n',
  '=5\r\ntxt:a\r\n',
  '!3\r\nERR\r\n',
  '%1\r\n+a\r\n~2\r\n:1\r\n%0\r\n',
  '>2\r\n+a\r\n*1\r\n$1\r\n*\r\n',
  '*2\r\n|1\r\n+ttl\r\n:3\r\n+value\r\n:2\r\n',
];
const PLAIN: ReplyBuilder<unknown> = { scalar: (_type, text) => text, aggregate: (_type, items) => items };

function decode(bytes: string, size: number, builder?: typeof PLAIN) {
  const replies: unknown[] = [];
  const decoder = new ReplyDecoder((frame, value) => replies.push(builder ? value : frame.join('')), builder);
  for (let start = 0; start < bytes.length; start += size) decoder.push(bytes.slice(start, start + size));
  return { replies, error: decoder.error };
}

it('finds the same replies however the stream is split', () => {
  const property = fc.property(
    fc.array(fc.constantFrom(...REPLIES)),
    fc.integer({ min: 1, max: 20 }),
    (replies, size) => {
      const bytes = replies.join('');
      expect(decode(bytes, size)).toEqual({ replies, error: null });
      expect(decode(bytes, size, PLAIN)).toEqual(decode(bytes, bytes.length, PLAIN));
    },
  );
  fc.assert(property);
});

it('builds nested values', () => {
  expect(decode('*3\r\n$2\r\n\r\n\r\n$-1\r\n%1\r\n+a\r\n*0\r\n', 1, PLAIN).replies).toEqual([
    ['\r\n', null, ['a', []]],
  ]);
});

it.each(REPLIES)('encodes %j as it was', (reply) => {
  expect(encodeReplyItem(decodeReplyItem([reply]))).toBe(reply);
});

it('splits deeply nested replies without recursion', () => {
  expect(decode(`${'*1\r\n'.repeat(50_000)}:1\r\n`, 4096).replies).toHaveLength(1);
});

it.each(['HTTP/1.1 400\r\n', '$x\r\n', '*-2\r\n', '\n'])('stops at %j', (bytes) => {
  expect(decode(`:1\r\n${bytes}:2\r\n`, 3)).toEqual({
    replies: [':1\r\n'],
    error: expect.stringContaining('RESP'),
  });
});

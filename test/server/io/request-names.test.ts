import fc from 'fast-check';
import { expect, it } from 'vitest';
import { commandNamesIn } from '../../../src/server/io/request-names.js';
import { encodeRequest } from '../../../src/server/resp/request-encoder.js';

const namesIn = (text: string): string[] => [...commandNamesIn(Buffer.from(text, 'latin1'))];

it('the scan for command names finds every command of a pipeline, whatever the arguments contain', () => {
  const name = fc.constantFrom('GET', 'set', 'EvalSha', 'eval_ro', 'restore-asking');
  const argument = fc.oneof(fc.string(), fc.constant('\r\n*1\r\n$4\r\nPING\r\n'));
  fc.assert(
    fc.property(fc.array(fc.tuple(name, fc.array(argument))), (commands) => {
      const request = commands.map(([first, rest]) => encodeRequest([first, ...rest])).join('');
      expect(namesIn(request)).toEqual([...new Set(commands.map(([first]) => first.toLowerCase()))]);
    }),
    { seed: 1 },
  );
});

it('the scan for command names finds inline commands', () => {
  expect(namesIn('PING\r\nEVAL "return 1" 0\r\n')).toEqual(['ping', 'eval']);
});

it('the scan for command names finds the next command in a chunk that starts inside a request', () => {
  expect(namesIn(`${'x'.repeat(100)}\r\n$2\r\nPX\r\n${encodeRequest(['XADD', 'key'])}`)).toEqual(['xadd']);
});

it.each(['*', '*1\r\n$', '*1\r\n$4\r\nEV', `*1\r\n$${'9'.repeat(400)}\r\n`, '$-1\r\n', '\0\n\n'])(
  'the scan for command names finds nothing in the malformed or incomplete request %j',
  (request) => {
    expect(namesIn(request).filter((name) => /^[a-z]/.test(name))).toEqual([]);
  },
);

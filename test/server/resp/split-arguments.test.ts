/** Lines of inline commands and configuration files: plain, double quoted and single quoted arguments. */
import { describe, expect, it } from 'vitest';
import { splitArguments, splitRequestLine } from '../../../src/server/resp/split-arguments.js';

describe('splitArguments', () => {
  it.each([
    ['', []],
    [' \t\v\f\r\n ', []],
    ['a', ['a']],
    ['  set   key\tvalue \n', ['set', 'key', 'value']],
    ['""', ['']],
    ['\'\' ""', ['', '']],
    ['"a b" c', ['a b', 'c']],
    ['"\\n\\r\\t\\b\\a"', ['\n\r\t\b\x07']],
    ['"\\x41\\xfF\\x00"', ['A\xff\0']],
    ['"\\x4g\\x4"', ['x4gx4']],
    ['"\\"\\\\\\q"', ['"\\q']],
    ["'\\n\\'\\x41'", ["\\n'\\x41"]],
    ["'\\\\'", null],
    ['a"b c"', ['ab c']],
    ["a'b c' d", ['ab c', 'd']],
    ['a\\nb', ['a\\nb']],
    ['\\"a b\\"', null],
    ['\va\vb\fc', ['a\vb\fc']],
    ['"a"\vb', ['a', 'b']],
    ['"a"\r"b"', ['a', 'b']],
    ['caf\xe9 \xa0', ['caf\xe9', '\xa0']],
    ['a b\0c d', ['a', 'b']],
    ['"a', null],
    ["'a", null],
    ['"a\\', null],
    ['"a\\"', null],
    ["'a\\'", null],
    ['"a"b', null],
    ["'a'b", null],
    ['"a""b"', null],
    ['a "b\0" c', null],
  ])('splits %j', (line, args) => {
    expect(splitArguments(line)).toEqual(args);
  });

  it.each([
    ['"a"b', ['ab']],
    ['a"b c"d \'e\'"f"', ['ab cd', 'ef']],
    ['"a"\vb', ['a\vb']],
    ['"a"b"', null],
  ])('joins the parts of %j, as Valkey 9.1 does', (line, args) => {
    expect(splitArguments(line, 'valkey-9.1')).toEqual(args);
    expect(splitArguments(line, 'valkey-8.1')).not.toEqual(args ?? []);
  });

  it.each([
    ['\xff\xfe \xff', ['\xfe', '']],
    ['"\xff\\xff\\\xff" \'\xffa\'', ['\xff', 'a']],
  ])('drops the 0xff bytes of %j, as Valkey does', (line, args) => {
    expect(splitArguments(line, 'valkey-8.1')).toEqual(args);
    expect(splitArguments(line, 'valkey-9.1')).toEqual(args);
    expect(splitArguments(line, '8.6')).not.toEqual(args);
  });

  it('treats a backslash before the final quote of a request as a literal, as Valkey 9.1 does', () => {
    expect(splitRequestLine('ECHO "a\\"', 'valkey-9.1')).toEqual(['ECHO', 'a\\']);
    expect(splitRequestLine("ECHO 'a\\'", 'valkey-9.1')).toEqual(['ECHO', 'a\\']);
    expect(splitRequestLine('ECHO "a\\" b', 'valkey-9.1')).toBeNull();
    expect(splitRequestLine('ECHO "a\\"', 'valkey-8.1')).toBeNull();
  });
});

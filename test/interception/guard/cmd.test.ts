import { expect, it } from 'vitest';
import { splitWindowsCommand } from '../../../src/shell/parse.js';
import { predictProgramCalls } from '../../../src/shell/predict.js';

it.each([
  ['tsc&&jest || echo failed & exit', [['tsc'], ['jest'], ['echo', 'failed'], ['exit']]],
  ['"C:\\Program Files (x86)\\node.exe" -e "a | b"', [['C:\\Program Files (x86)\\node.exe', '-e', 'a | b']]],
  ["echo 'a & b'", [['echo', "'a"], ["b'"]]],
  ['echo a^&b', [['echo', 'a&b']]],
  // cross-spawn writes these. It escapes twice for the batch files in node_modules/.bin.
  ['npm ^"run^" ^"a^ b^"', [['npm', 'run', 'a b']]],
  ['jest ^^^"a^^^ b^^^"', [['jest', 'a b']]],
  ['jest 2>&1', [['jest', '2>&1']]],
  ['redis-server --save ""', [['redis-server', '--save', '']]],
  [
    '@echo off\r\n(node a.js)\r\n',
    [
      ['echo', 'off'],
      ['node', 'a.js'],
    ],
  ],
  ['', []],
])('splitWindowsCommand() splits the cmd.exe command %j', (text, commands) => {
  expect(splitWindowsCommand(text)).toEqual({ commands, hasPipe: false });
});

it('predictProgramCalls() finds the pipelines and background programs in a command that Node.js gives to cmd.exe', () => {
  const stepsOf = (text: string) =>
    predictProgramCalls(['cmd.exe', '/d', '/s', '/c', `"${text}"`], {
      variables: {},
      folder: '.',
      scriptsOf: () => [],
    }).slice(1);
  expect(stepsOf('jest.cmd | more')).toMatchObject([
    { name: 'jest', isInPipeline: true },
    { name: 'more', isInPipeline: true },
  ]);
  expect(stepsOf('START /b redis-server && jest')).toMatchObject([
    { isInBackground: true },
    { name: 'jest', isInBackground: false, isInPipeline: false },
  ]);
});

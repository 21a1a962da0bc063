import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { preloadEdits } from '../../../src/interception/processes/preload-in-scripts.js';
import { spawnPlanOf } from '../../../src/interception/processes/spawn-plan.js';
import { withEdits } from '../../../src/shell/edits.js';
import { needs, program } from '../../support/needs.js';

const FLAG = `--require="/my app's $folder/child.cjs"`;
const withTools = needs(program('sh'), program('env'), program('printenv'), program('xargs'));

function guarded(...args: string[]): string {
  const [file = ''] = args;
  const { steps } = spawnPlanOf({ file, args, envPairs: [`PATH=${process.env['PATH']}`] });
  return execFileSync(file, withEdits(args, preloadEdits(steps, FLAG, '{}')).slice(1), {
    encoding: 'utf8',
  }).trim();
}

it.for([
  'NODE_OPTIONS= SHOW',
  'sh -c "NODE_OPTIONS= SHOW"',
  "sh -c 'NODE_OPTIONS= SHOW'",
  'sh -c "unset NODE_OPTIONS; SHOW"',
  'sh -c "env -u NODE_OPTIONS SHOW"; : node',
  'A="b" NODE_OPTIONS= SHOW',
  'A="$(NODE_OPTIONS= SHOW)" printenv A',
  'env "NODE_OPTIONS=" SHOW',
  'A=`NODE_OPTIONS= SHOW`; echo "$A"',
  'sh -c ": $(pwd) $PATH \\"\\$A\\"; sh -c \'NODE_OPTIONS= SHOW\'"',
  'for i in 1 2; do export NODE_OPTIONS=; done; SHOW',
  'f() { NODE_OPTIONS="" SHOW; }; f',
  'echo a | xargs -I% env NODE_OPTIONS= SHOW',
  'eval "NODE_OPTIONS= SHOW"',
])('a preload with a space in its path stays in NODE_OPTIONS in the script %s', withTools, (script) => {
  expect(guarded('sh', '-c', script.replace('SHOW', 'printenv NODE_OPTIONS'))).toBe(FLAG);
});

it('the preload stays in NODE_OPTIONS when env replaces or clears that variable', withTools, () => {
  expect(guarded('env', 'NODE_OPTIONS=-a', 'printenv', 'NODE_OPTIONS')).toBe(`${FLAG} -a`);
  expect(guarded('env', '-i', 'sh', '-c', 'printenv NODE_OPTIONS', 'node')).toBe(FLAG);
  expect(guarded('env', '-i', 'env')).toBe('');
});

it.for(['echo NODE_OPTIONS=a', 'cat <<END\nNODE_OPTIONS=a\nEND', 'A="NODE_OPTIONS=a"; echo $A'])(
  'a script is not rewritten where NODE_OPTIONS is only text: %j',
  needs(program('sh')),
  (script) => expect(guarded('sh', '-c', script)).toBe('NODE_OPTIONS=a'),
);

it.each([
  '',
  'if',
  '"',
  '$(',
  'f() { f; f; f; f; f; f; f; f; }; f',
  'a=a; for i in {1..99}; do a=$a$a; done',
  '$('.repeat(300),
  'echo $constructor $((toString))',
])('spawnPlanOf() analyses a malformed or endless shell script without throwing (%#)', (script) => {
  expect(spawnPlanOf({ file: 'sh', args: ['sh', '-c', script], envPairs: [] })).toMatchObject({
    runsOnlyNode: false,
    servers: [],
  });
});

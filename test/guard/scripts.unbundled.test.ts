import { execSync } from 'node:child_process';
import { expect, it, vi } from 'vitest';
import { withGuardInScript } from '../../src/kit/processes/scripts.js';
import { needs, program } from '../support/needs.js';

vi.mock('../../src/kit/processes/preload.js', () => ({
  PRELOAD: '/my app/child.cjs',
  withPreload: () => '--require="/my app/child.cjs"',
}));

it.for([
  'NODE_OPTIONS= SHOW',
  'sh -c "NODE_OPTIONS= SHOW"',
  "sh -c 'NODE_OPTIONS= SHOW'",
  'sh -c "unset NODE_OPTIONS; SHOW"',
  'sh -c "env -u NODE_OPTIONS SHOW" # node',
  'A="b" NODE_OPTIONS= SHOW',
  'A="$(NODE_OPTIONS= SHOW)" printenv A',
  'env "NODE_OPTIONS=" SHOW',
])('keeps a preload whose path has a space in: %s', needs(program('sh')), (script) => {
  const guarded = withGuardInScript(script.replace('SHOW', 'printenv NODE_OPTIONS'), {}, '{}');
  expect(execSync(guarded, { encoding: 'utf8' }).trim()).toBe('--require="/my app/child.cjs"');
});

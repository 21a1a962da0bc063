import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { classifySpawn } from '../../src/run/member/programs.js';
import { needs, posix } from '../support/needs.js';

const cwd = mkdtempSync(join(tmpdir(), 'rtc-'));
writeFileSync(
  join(cwd, 'package.json'),
  JSON.stringify({ scripts: { test: 'node a.js', seed: 'ruby seed.rb && node a.js' } }),
);
writeFileSync(join(cwd, 'ruby'), '');
writeFileSync(
  join(cwd, 'Makefile'),
  `.PHONY: test seed
RUNNER := node
test: build ## runs the tests
\t@$(RUNNER) a.js
build:
\trm -rf dist && npx tsc
seed: ; ruby seed.rb
integration: seed test
again:
\t$(MAKE) test
reseed:
\t$(MAKE) seed
computed: $(STEPS)
\tnode a.js
`,
);
writeFileSync(join(cwd, 'including.mk'), 'include other.mk\ntest: seed\n\truby a.rb\n');
writeFileSync(join(cwd, 'test.sh'), 'set -e\nnpm test\n');
writeFileSync(join(cwd, 'seed.sh'), 'ruby seed.rb\nnpm test\n');
afterAll(() => rmSync(cwd, { recursive: true }));

function uncoveredIn(args: string[]) {
  const envPairs = [`PATH=${dirname(process.execPath)}${delimiter}${cwd}`];
  return classifySpawn({ file: args[0] as string, args, envPairs, cwd }).uncovered;
}

describe('the programs that run reports as not sharing its clock or redirects', () => {
  it.each([
    [['turbo', 'run', 'test'], []],
    [['bash', 'test.sh'], []],
    [['bash', 'seed.sh'], ['ruby']],
    [['ruby', 'runner.rb', 'sh', 'test.sh'], ['ruby']],
    [['tput', 'cols'], []],
    [['chrome-headless-shell'], []],
    [['make'], []],
    [['make', '-j', '2', 'test', 'CI=1'], []],
    [['make', 'again'], []],
    [['make', 'integration'], ['ruby']],
    [['make', 'reseed'], ['ruby']],
    [['make', 'computed'], ['ruby']],
    [['make', '-f', 'including.mk', 'test'], ['ruby']],
    [['make', '-f', 'absent.mk'], []],
    [['docker', 'compose', 'up'], ['docker']],
    [['node', '--run', 'test'], []],
    [['node', '--run', 'seed'], ['ruby']],
    [['sh', '-c', 'node --run=seed'], ['ruby']],
    [['sh', '-c', "sh -c 'sleep 1; ruby seed.rb' &"], ['ruby']],
    [['env', '-u', 'NODE_OPTIONS', 'node', 'a.js'], []],
    [['sh', '-c', 'env -u HOME -u NODE_OPTIONS node a.js'], []],
    [['env', '-u', 'HOME', 'ruby', 'seed.rb'], ['ruby']],
    [['sh', '-c', '! ruby seed.rb; echo $((1+2))'], ['ruby']],
    [['sh', '-c', 'trap "" TERM INT; trap - HUP; ulimit -n 999; umask 022; node a.js'], []],
    [['sh', '-c', 'trap "kill 0; node b.js; ruby clean.rb" EXIT; node a.js'], ['ruby']],
    [['sh', '-c', 'PATH=/opt/bin absent test'], ['absent']],
    [['sh', '-c', 'node install.js && absent test'], ['absent']],
    [['sh', '-c', './node_modules/.bin/absent test'], []],
    [['bash', '-c', 'redis-server <(echo port 7000) --daemonize yes --save no'], []],
    [
      ['bash', '-c', 'redis-server --dir $(dirname $(pwd)) --appendonly no --port `ruby a.rb` --save no'],
      ['ruby'],
    ],
    [
      ['sh', '-c', 'A=$(pwd) ruby a.rb; (cd a) && perl a.pl'],
      ['ruby', 'perl'],
    ],
    [['sh', '-c', 'until node a.js; do sleep 1; done; while ! ruby a.rb; do :; done'], ['ruby']],
    [['sh', '-c', 'for i in $(seq 3); do { pidof redis-server; }; done'], []],
  ])('in the command %j are %j', (args, uncovered) => {
    expect(uncoveredIn(args)).toEqual(uncovered);
  });

  it('do not include a missing program, which the shell reports itself', needs(posix()), () => {
    expect(uncoveredIn(['sh', '-c', 'absent test'])).toEqual([]);
  });
});

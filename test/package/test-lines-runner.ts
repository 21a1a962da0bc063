/** vitest finds the line of a test in a stack of ten frames, so each way to declare a test must fit into it. */
import { type RunnerProject, VITEST } from './runners.js';

const HEAD = `import { serverTest, test as all } from 'redis-test-cluster/vitest';
const outlast = () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
const virtual = serverTest({ virtualTime: true });
const ofFile = [({ server }, use) => use(server.port), { scope: 'file' }];
const extended = virtual.extend({ port: ofFile }).extend({ one: 1 }).extend({ two: 2 });
const real = serverTest().extend({ port: ofFile }).extend({ one: 1 });
virtual('is not chosen', outlast);`;

const DECLARATIONS = ['virtual', 'extended', 'real', 'all'].flatMap((test) =>
  ['', '.each([1])', '.for([1])', '.skipIf(false).for([1])'].map((form) => test + form),
);
const PLACES = DECLARATIONS.map((_, index) => `lines.test.mjs:${HEAD.split('\n').length + 1 + index}`);

export const testLinesProject: RunnerProject = {
  name: 'vitest, which chooses tests by their lines and shows those lines for timeouts',
  needs: ['vitest'],
  files: {
    'lines.test.mjs': [HEAD, ...DECLARATIONS.map((one) => `${one}('${one}', outlast);`)].join('\n'),
  },
  command: [...VITEST, '--testTimeout=1', ...PLACES],
  success: new RegExp(
    `^${PLACES.map((place) => `(?=[^]*❯ ${place}:)`).join('')}[^]*Tests +${PLACES.length} failed \\| 1 skipped`,
  ),
  status: 1,
};

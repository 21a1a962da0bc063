/** inVirtualTime() with real clients in every runner, and on runtimes other than Node.js. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { JEST, type RunnerProject, VITEST } from '../package/runners.js';

const SCENARIO = 'virtual-time.scenario.cjs';
const TESTS = 6;
const read = (path: string): string => readFileSync(join(import.meta.dirname, path), 'utf8');

export const VIRTUAL_TIME_PACKAGES = [
  ...['vitest@4', 'jest@30', 'mocha@12'],
  ...['ioredis@6', 'iovalkey@0.4', 'redis@6', 'bullmq@6', 'redlock@5.0.0-beta.2', 'express@5'],
];

function runner(name: string, command: readonly string[], passed: string): RunnerProject {
  return {
    name,
    needs: [],
    files: {
      [SCENARIO]: read(SCENARIO),
      'runner.cjs': read('../package/scenarios/runner.cjs'),
      'vitest.config.mjs': `export default { test: { globals: true, include: ['${SCENARIO}'], testTimeout: 30000 } };`,
    },
    command,
    success: new RegExp(`^(?![^]*did not exit)[^]*${passed}`),
  };
}

export const inVirtualTime: readonly RunnerProject[] = [
  runner('vitest', VITEST, `Tests +${TESTS} passed`),
  runner(
    'Jest',
    [...JEST, '--testMatch', `**/${SCENARIO}`, '--testTimeout=30000', '--transform={}'],
    `Tests: +${TESTS} passed`,
  ),
  runner('Mocha', ['node_modules/mocha/bin/mocha.js', '--timeout', '30000', SCENARIO], `${TESTS} passing`),
  runner('node:test', ['--test', '--test-reporter=tap', SCENARIO], `# pass ${TESTS}\\b`),
];

/** @param name of a runtime whose timers and sockets are not those of Node.js. */
export function refusesVirtualTime(name: string, program: string, ...words: string[]): RunnerProject {
  const code = `
    import { startServer } from 'redis-test-cluster';
    const server = await startServer();
    const [now, random] = [Date.now, Math.random];
    await server.inVirtualTime(() => console.log('it ran')).catch(({ code, message }) => console.log(code, message));
    console.log(await server.primary.command('PING'), now === Date.now && random === Math.random);
    await server.stop();`;
  return {
    name: 'inVirtualTime() is refused before any effect',
    needs: [],
    files: { 'refused.mjs': code },
    program,
    command: [...words, 'refused.mjs'],
    success: new RegExp(
      `^UNSUPPORTED inVirtualTime\\(\\): the timers or sockets of ${name} .*\\nPONG true\\n`,
    ),
  };
}

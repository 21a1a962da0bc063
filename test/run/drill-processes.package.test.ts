/** How `redis-test-cluster drill` follows the application's processes: jobs in the background, a Procfile and --restart. */
import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { isRunning } from '../../src/cli/process-tree.js';
import { stopService } from '../../src/run/drill/service.js';
import type { LauncherRun } from '../../src/run/launcher/launcher-run.js';
import { Project, type RunSettings } from './project.js';

const project = new Project();
const service = (role: string): string => `'${process.execPath}' '${project.path('service.cjs')}' ${role}`;

/** With --jobs, nothing listens at a fixed port. */
function start(outages: string, command: readonly string[], { flags = [], ...settings }: RunSettings = {}) {
  const usual = [
    '--outage',
    outages,
    '--within',
    '20s',
    '--jobs',
    '2',
    '--url',
    'http://localhost:{port}/cart',
  ];
  return project.start(command, { ...settings, subcommand: 'drill', flags: [...usual, ...flags] });
}

describe('a process that the command starts with &', { timeout: 180_000 }, () => {
  const WORKER = "sh -c 'exit 2'";
  const script = (): string => `${WORKER} & ${service('web')}`;

  it.each<[string, () => [string[], Record<string, string>]]>([
    ['sh -c', () => [['sh', '-c', script()], {}]],
    [
      'npm start',
      () => [['npm', 'start'], { 'package.json': JSON.stringify({ scripts: { start: script() } }) }],
    ],
    ['a script file', () => [['sh', 'start.sh'], { 'start.sh': script() }]],
  ])('prevents a verdict if it has failed at once, under %s', async (_, given) => {
    const [command, files] = given();
    const { code, stdout, stderr } = await start('short-freeze', command, { files }).outcome;
    expect([code, stdout + stderr]).toEqual([
      1,
      expect.stringContaining(`the process ${WORKER} exited with 2.`),
    ]);
  });

  it('may exit with 0, be replaced or be ignored, and earlier steps do not count', async () => {
    const retried = `test -e once && exec ${service('worker')}`;
    const steps = `false; for try in 1 2; do ${retried} & test $try = 2 || wait; : >once; done; true seed &`;
    const { outcome } = start('short-freeze', ['sh', '-c', `${steps} ${script()}`], {
      flags: ['--ignore', WORKER],
    });
    const { code, stdout, stderr } = await outcome;
    expect(code, stdout + stderr).toBe(0);
    expect(stderr.match(/the process .*/g)).toEqual(['the process true seed exited with 0.']);
  });
});

describe('a Node.js process with an uncaught error before the outage', { timeout: 180_000 }, () => {
  const files = {
    'helper.cjs': "throw new Error('no fonts');",
    'parent.cjs': `const { fork } = require('node:child_process');
      fork('helper.cjs').on('exit', () => require(process.env.SERVICE));`,
    'supervisor.cjs': `const { fork } = require('node:child_process');
      fork('helper.cjs').on('exit', () => fork(process.env.SERVICE, ['web']));`,
  };

  it.each([
    ["does not count if it is the application's own child", 'parent.cjs', [], 0, 'Error: no fonts'],
    ['is named if a supervisor has started it', 'supervisor.cjs', [], 1, 'process helper.cjs has crashed.'],
    ['can be ignored', 'supervisor.cjs', ['--ignore', 'helper.cjs'], 0, 'Error: no fonts'],
  ])('%s', async (_, file, flags, expected, text) => {
    const settings = { files, flags, env: { SERVICE: project.path('service.cjs') } };
    const { code, stderr } = await start('short-freeze', [process.execPath, file, 'web'], settings).outcome;
    expect([code, stderr]).toEqual([expected, expect.stringContaining(text)]);
  });
});

describe('--procfile', { timeout: 180_000 }, () => {
  function startProcfile(outages: string, lines: readonly string[], settings: RunSettings = {}) {
    return start(outages, [], {
      ...settings,
      files: { Procfile: `\ufeff# processes\r\n\r\n${lines.join('\r\n')}\r\n` },
      flags: ['--procfile', 'Procfile', ...(settings.flags ?? [])],
    });
  }
  const usual = (): string[] => [`web: ${service('web')}`, `mailer: ${service('worker')}`];

  it('runs release first, gives only web a PORT, and names the output of each process', async () => {
    const lines = [...usual(), 'release: echo "migrated $PORT."', 'seed: echo seeded'];
    const { cwd, outcome } = startProcfile('late-start', lines, { flags: ['--report', 'reports'] });
    const { code, stdout, stderr } = await outcome;
    expect(code, stdout + stderr).toBe(0);
    expect(stderr).toContain('the process seed exited with 0.');
    const log = readFileSync(join(cwd, 'reports/late-start.log'), 'utf8');
    expect(log).toMatch(/^release \| migrated \.\nseed \| seeded\nweb \| "GET \/cart/);
    expect(log.match(/migrated/g)).toHaveLength(1);
  });

  it('spares a program that has got the pid of a finished process', async () => {
    const other = spawn(process.execPath, ['-e', 'process.stdin.resume()'], { detached: true });
    onTestFinished(() => void other.kill());
    const finished = { pid: other.pid, exitCode: 0, signalCode: null } as ChildProcess;
    const tree = { forgetService: () => undefined } as unknown as LauncherRun;
    await stopService(tree, [finished], { mark: null });
    expect(isRunning(other.pid as number)).toBe(true);
    await stopService(tree, [other], { mark: null });
    expect(isRunning(other.pid as number)).toBe(false);
  });

  it('names a process that crashes, and with --restart counts its restarts', async () => {
    const env = { BUG: 'worker crashes' };
    const [crashed, restarted] = await Promise.all([
      startProcfile('restart-all', usual(), { env }).outcome,
      startProcfile('restart-all', usual(), { env, flags: ['--restart'] }).outcome,
    ]);
    expect([crashed.code, crashed.stdout]).toEqual([
      3,
      expect.stringMatching(
        /CRASHED.*process mailer exited with 1 during.*mailer \| MaxRetriesPerRequestError/s,
      ),
    ]);
    expect([restarted.code, restarted.stdout]).toEqual([
      0,
      expect.stringMatching(/back after +restarts\nrestart-all +recovered .* [1-9]\d*\n/),
    ]);
  });

  it.each([
    ['a worker fails', 'jobs: exit 2', [], 'the process jobs exited with 2.'],
    ['a worker fails after each restart', 'jobs: exit 2', ['--restart'], 'the process jobs exited with 2.'],
    ['release fails', 'release: exit 4', [], 'the process release exited with 4.'],
    ['a line has no name', 'node clock.js', [], 'line 5 must have the form "name: command"'],
    ['a name is repeated', 'web: true', [], 'line 5 repeats the name web'],
    ['there are two Procfiles', '', ['--procfile', 'Other'], 'it takes no second Procfile'],
  ])('gives no verdict if %s', async (_, line, flags, message) => {
    const { code, stdout, stderr } = await startProcfile('crash', [...usual(), line], { flags }).outcome;
    expect([code, stdout + stderr]).toEqual([1, expect.stringContaining(message)]);
  });
});

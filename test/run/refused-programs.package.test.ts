/** Programs that cannot be redirected, beside a server that the suite has not started. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { startServer } from '../../src/index.js';
import { needs, posix, program } from '../support/needs.js';
import { Project } from './project.js';

const project = new Project();
const node = process.execPath;
const PERL = `perl -e 'print "started"'`;
const SWALLOWING = `const { exec, execSync } = require('node:child_process');
  try { execSync(process.argv[1]); } catch ({ code }) { console.log(code); }
  exec(process.argv[1], (error, stdout) => console.log(error?.code ?? stdout));`;

async function besideServer(): Promise<string[]> {
  const server = await startServer();
  onTestFinished(() => server.stop());
  return [`localhost:${server.primary.port}`];
}

describe('run beside a real server', { ...needs(posix(), program('perl')), timeout: 120_000 }, () => {
  it('does not start its command if that cannot be redirected', async () => {
    const options = { addresses: await besideServer() };
    const { code, stdout, stderr } = await project.start(['sh', '-c', PERL], { options }).outcome;
    expect([code === 0, stdout]).toEqual([false, '']);
    expect(stderr).toMatch(/"perl" was not started.*"allowPrograms": \["perl"\]/);
  });

  it('reports a refused child once, although the application swallows the errors', async () => {
    const options = { addresses: await besideServer() };
    const { stdout, stderr } = await project.start([node, '-e', SWALLOWING, PERL], { options }).outcome;
    expect(stdout).toBe('NOT_ALLOWED\nNOT_ALLOWED\n');
    expect(stderr.match(/"perl" was not started/g)).toHaveLength(1);
  });

  it('starts a child that allowPrograms lists', async () => {
    const options = { addresses: await besideServer(), allowPrograms: ['perl'] };
    const { stdout } = await project.start([node, '-e', SWALLOWING, PERL], { options }).outcome;
    expect(stdout).toBe('started\n');
  });
});

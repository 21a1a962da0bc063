// @ts-nocheck: it runs in a project that has the installed package.
// Like a test runner, it listens for Ctrl-C. That arrives while the process waits out a sleep of four minutes.
import { execFileSync, spawn } from 'node:child_process';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

process.prependListener('SIGINT', () => {
  process.stderr.write('interrupted');
  process.exit(130);
});

test('starts a program after a long sleep', async () => {
  await sleep(240_000);
  spawn('sh', ['-c', `sleep 1; kill -INT ${process.pid}`], { stdio: 'ignore' });
  execFileSync('date');
  await sleep(1000);
});

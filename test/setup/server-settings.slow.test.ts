import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readServerSettings } from '../../src/interception/processes/server-settings.js';

it.skipIf(process.platform === 'win32')(
  'the settings of a spawned redis-server are read from its redis.conf, but not from an included named pipe',
  () => {
    const cwd = mkdtempSync(join(tmpdir(), 'server-settings-'));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    writeFileSync(join(cwd, 'redis.conf'), 'unixsocket café.sock\ninclude pipe\n');
    execFileSync('mkfifo', ['pipe'], { cwd });
    // With a writer, reading the pipe fails this test instead of blocking it.
    const writer = spawn('sh', ['-c', 'echo port 7001 > pipe'], { cwd });
    onTestFinished(() => void writer.kill());
    expect(readServerSettings(['redis.conf'], cwd)).toMatchObject({ unixsocket: ['café.sock'], port: [] });
  },
);

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { Redirector } from '../../src/interception/guard/redirector.js';
import { refuseUnlisted } from '../../src/interception/guard/unlisted.js';
import { warnOfWrongTopology } from '../../src/interception/guard/wrong-topology.js';
import { Installation } from '../../src/setup/installation.js';
import { freePort } from '../support/ports.js';

beforeEach(() => {
  const warning = vi.spyOn(process, 'emitWarning').mockReturnValue();
  return () => warning.mockRestore();
});
const lastWarning = () => vi.mocked(process.emitWarning).mock.lastCall?.[0];

const port = await freePort();

function folderWith(files: Record<string, string>): string {
  const folder = mkdtempSync(join(tmpdir(), 'early-uses-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text, { mode: 0o755 });
  return folder;
}

it.skipIf(process.platform === 'win32')(
  'the setup entry disconnects a redirected client when the suite starts its own redis-server at that address',
  async () => {
    const installation = new Installation({ virtualTime: false, addresses: [`localhost:${port}`] });
    await installation.start();
    onTestFinished(() => installation.close());
    const socket = connect(port);
    await once(socket, 'connect');
    await once(spawn(join(folderWith({}), 'redis-server'), ['--port', `${port}`]), 'error');
    expect(socket.destroyed).toBe(false);
    await once(
      spawn(join(folderWith({ 'redis-server': '#!/bin/sh\n' }), 'redis-server'), ['--port', `${port}`]),
      'exit',
    );
    expect(socket.destroyed).toBe(true);
    expect(lastWarning()).toContain('before the suite started its server');
  },
);

it('the warning suggests the option sentinel.name when a client asks for an unknown master name', () => {
  warnOfWrongTopology('sentinel|sentinels', 'ERR No such master with that name');
  expect(lastWarning()).toContain('sentinel.name');
});

it('the refusal of an unlisted address suggests the options for cluster and Sentinel clients', () => {
  refuseUnlisted({ host: 'localhost', port });
  expect(lastWarning()).toMatch(/option cluster.*option sentinel/);
  expect(lastWarning()).toMatch(/"server": \{\}.*cluster\.addresses/);
});

it('the warning for a test file without nodes says how to load the setup entry in runners other than Jest', () => {
  const redirector = new Redirector({ env: {} });
  redirector.close();
  redirector.route('localhost', 6379, false);
  expect(lastWarning()).toContain('In a runner other than Jest');
});

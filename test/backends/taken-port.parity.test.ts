import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startServer } from '../../src/index.js';
import { needs, program, redisServer } from '../support/needs.js';

const real = redisServer();

it(
  'starts an engine on other ports when its server finds one taken',
  needs(real, program('sh')),
  async () => {
    await using occupant = await startServer();
    const folder = mkdtempSync(join(tmpdir(), 'taken-port-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const script = `case $1 in *.conf) mkdir "${folder}/tried" && set -- "$1" --port ${occupant.port} ;; esac; exec "$0" "$@"`;
    await using server = await startServer({ engine: { command: ['sh', '-c', script, real.path] } });
    expect(readdirSync(folder)).toEqual(['tried']);
    expect(await server.primary.command('PING')).toBe('PONG');
  },
);

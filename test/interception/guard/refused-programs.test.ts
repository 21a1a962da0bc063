import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  AddressBook,
  DEFAULT_NODES,
  PASS_THROUGH,
} from '../../../src/interception/addresses/address-book.js';
import { realServerAt } from '../../../src/interception/addresses/real-servers.js';
import { refusalOfSpawn } from '../../../src/interception/processes/refused-programs.js';
import { WANTS_REAL_SERVER } from '../../../src/kit/backends/engine-variable.js';
import { needs, posix } from '../../support/needs.js';

const cwd = join(mkdtempSync(join(tmpdir(), 'rtc-')), 'project');
const server = createServer();
let port: number;

const BINARY = '\0';
const compiled = (text = '') => `\x7fELF\0You may redistribute it.\0rl_redisplay\0${text}`;
const FILES = {
  ...Object.fromEntries(
    ['iconv', 'gm', 'convert', 'nc', 'strace', 'ruby', 'redis-sync'].map((name) => [
      `bin/${name}`,
      compiled(),
    ]),
  ),
  'bin/worker': compiled('github.com/redis/go-redis'),
  // The name lies across the end of the first megabyte.
  'bin/large': `${compiled().padEnd(2 ** 20 - 7)}libhiredis.so`.padEnd(2 ** 21),
  'bin/exiftool': '#!/usr/bin/perl\n',
  'node_modules/sass-embedded/dart': compiled(),
  'node_modules/sass-embedded/sass.snapshot': BINARY,
  'node_modules/sass-embedded/cache.snapshot': 'package:redis',
  ...Object.fromEntries(
    ['python3', 'bash', 'pnpm', 'redis-cli', 'bun', 'find', 'xargs'].map((name) => [`bin/${name}`, BINARY]),
  ),
  'shims/node': '#!/bin/sh\nexec version-manager node "$@"\n',
  'node_modules/.bin/vitest': '#!/bin/sh\nexec "$basedir/node" vitest.mjs\n',
  'node_modules/.bin/tsc':
    '#!/bin/sh\ncase `uname` in *CYGWIN*) basedir=`cygpath -w .`;; esac\nexec node tsc.js\n',
  '../installed/chromium':
    '#!/bin/sh\n[ -z "$DISPLAY" ] || xmessage hello\nexec /usr/lib/chromium/chromium\n',
  'scripts/test': '#!/bin/sh\npython3 reset.py\n',
  'scripts/mongo-and-redis.sh': '#!/bin/sh\npython3 reset.py\n',
  'node_modules/.bin/bun': BINARY,
  'package.json': JSON.stringify({
    scripts: { pretest: 'python3 reset.py', test: 'vitest', lint: 'vitest' },
  }),
  'build.sh': '#!/bin/sh\nset -e\n[ -f .env ] && . ./.env\nmkdir -p out\nnode build.js\n',
  'seed.sh': '#!/bin/sh\npython3 -u seed.py\n',
  'heap.sh': 'export NODE_OPTIONS=--max-old-space-size=99\nnode app.js\n',
  'notes.txt': 'python3 is needed\n',
  Makefile: 'ROOT := $(shell pwd)\ninclude other.mk\ntest:\n\tvitest\nseed:\n\tpython3 seed.py\n',
};

beforeAll(async () => {
  for (const [name, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), text, { mode: 0o755 });
  }
  await once(server.listen(0, '127.0.0.1'), 'listening');
  ({ port } = server.address() as AddressInfo);
});

afterAll(() => {
  server.close();
  rmSync(dirname(cwd), { recursive: true });
});

/** A book that ignores the servers which this machine may have at the usual ports. */
function bookWith(variables: Record<string, string> = {}): AddressBook {
  const book = new AddressBook(() => [variables]);
  book.list(['localhost:6379', 'localhost:26379'], PASS_THROUGH);
  return book;
}

function refusalOf(command: string, allowed: string[] = [], ...variables: string[]): string | undefined {
  const book = bookWith({ REDIS_URL: `redis://localhost:${port}` });
  book.allowPrograms(allowed);
  const path = [join(cwd, 'node_modules/.bin'), join(cwd, 'bin'), dirname(process.execPath)].join(':');
  const options = {
    file: '/bin/sh',
    args: ['/bin/sh', '-c', command],
    envPairs: [`PATH=${path}`, ...variables],
    cwd,
  };
  return refusalOfSpawn(options, book, false);
}

describe('the search for a real server', () => {
  it('finds one at a local address from the environment or from the options', () => {
    const listed = bookWith();
    listed.list([`*:${port}`], DEFAULT_NODES);
    for (const book of [listed, bookWith({ REDIS_URL: `redis://127.0.0.1:${port}` })])
      expect(realServerAt(book)).toMatchObject({ host: 'localhost', port });
  });

  it('ignores an address that is not redirected, is remote, is in passThrough or belongs to the suite', () => {
    const [passed, own] = [1, 2].map(() => bookWith({ REDIS_URL: `redis://localhost:${port}` }));
    passed?.list([`localhost:${port}`], PASS_THROUGH);
    own?.own.listening(`localhost:${port}`);
    for (const book of [bookWith(), bookWith({ REDIS_URL: `redis://cache.invalid:${port}` }), passed, own])
      expect(realServerAt(book as AddressBook)).toBeUndefined();
  });
});

describe('a command beside a real server', needs(posix()), () => {
  it.each([
    'mkdir -p out && rm -rf out && git --version | cat',
    'psql -c "select 1" && docker compose up -d && esbuild a.ts',
    'node_modules/@prisma/engines/schema-engine-debian-openssl-3.0.x cli',
    'vitest run && node_modules/.bin/vitest',
    'node_modules/.bin/tsc --build',
    'true && curl -f localhost:3000/health && wget -q localhost:3000',
    'shims/node app.js',
    './build.sh',
    'bash build.sh',
    'pnpm lint',
    'make test',
    'which bash; command -v python3; echo $(cat notes.txt)',
    'find . -name python3 | xargs rm',
    'absent --version',
    'NODE_OPTIONS=--no-warnings node app.js',
  ])('starts if it has only Node.js and known tools: %s', (command) => {
    expect(refusalOf(command)).toBeUndefined();
  });

  it.each([
    'iconv -f utf8 notes.txt',
    'gm convert /home/ada/redis-shop/a.png b.png',
    'strace iconv',
    'node_modules/sass-embedded/dart node_modules/sass-embedded/sass.snapshot --embedded',
  ])('starts if it is a compiled program without a sign of Redis: %s', (command) => {
    expect(refusalOf(command)).toBeUndefined();
  });

  it('is refused if an argument has the port of the real server', () => {
    expect(refusalOf(`nc localhost ${port}`)).toMatch('"nc" was not started');
  });

  it.each([
    ['worker', 'worker'],
    ['large', 'large'],
    ['redis-sync', 'redis-sync'],
    ['ruby -e 0', 'ruby'],
    ['exiftool a.png', 'exiftool'],
    ['nc localhost 6379', 'nc'],
    ['nc localhost $(cat port)', 'nc'],
    ['iconv redis://cache', 'iconv'],
    ['strace -f ruby', 'strace'],
    ['strace bin/worker', 'strace'],
    ['node_modules/sass-embedded/dart notes.txt', 'dart'],
    ['node_modules/sass-embedded/dart node_modules/sass-embedded/cache.snapshot', 'dart'],
    ['python3 -c pass', 'python3'],
    ['node a.js && python3 reset.py', 'reset.py'],
    ['bun test', 'bun'],
    ['./seed.sh', 'seed.py'],
    ['scripts/test', 'reset.py'],
    ['scripts/mongo-and-redis.sh', 'reset.py'],
    ['pnpm test', 'reset.py'],
    ['make seed', 'seed.py'],
    ['echo seed.py | xargs python3', 'python3'],
    ['find . -exec python3 {} +', 'python3'],
    ['cat seed.sh | bash', 'bash'],
    ['bin/redis-cli flushall', 'redis-cli'],
    ['node --permission app.js', 'app.js'],
    ['bash heap.sh', 'app.js'],
  ])('is refused with the setting that lets it start: %s', (command, name) => {
    const refusal = refusalOf(command);
    expect(refusal).toMatch(`"${name}" was not started`);
    expect(refusal).toContain(`localhost:${port}`);
    expect(refusal).toContain(`"allowPrograms": ["${name}"]`);
    expect(refusalOf(command, [name])).toBeUndefined();
  });

  it('starts if it is the start script of an installed tool, whatever else that script names', () => {
    expect(refusalOf(`${join(cwd, '../installed/chromium')} --headless`)).toBeUndefined();
  });

  it('is refused if node is a link to Bun', () => {
    symlinkSync(join(cwd, 'bin/bun'), join(cwd, 'node'));
    expect(refusalOf('./node -e 0')).toMatch('"node" was not started');
  });

  it('starts every script of an allowed interpreter, and every program of an allowed script', () => {
    expect(refusalOf('python3 reset.py', ['python3'])).toBeUndefined();
    expect(refusalOf('./seed.sh && bash seed.sh', ['seed.sh'])).toBeUndefined();
  });

  it('is refused for another script than the allowed one, with a setting that keeps the present entries', () => {
    expect(refusalOf('python3 reset.py', ['seed.py'])).toContain('["seed.py", "reset.py"]');
  });

  it('starts if it is an engine', () => {
    expect(refusalOf('python3 wrapper.py', [], `${WANTS_REAL_SERVER}=1`)).toBeUndefined();
  });
});

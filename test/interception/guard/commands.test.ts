import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { AddressBook } from '../../../src/interception/addresses/address-book.js';
import { addressEdits } from '../../../src/interception/processes/assignments.js';
import {
  bypassesCliWrapper,
  stepThatDropsPreload,
} from '../../../src/interception/processes/preload-in-scripts.js';
import { type SpawnPlan, spawnPlanOf } from '../../../src/interception/processes/spawn-plan.js';
import { unixSocketAddress } from '../../../src/kit/routing-rules/hosts.js';
import { withEdits } from '../../../src/shell/edits.js';
import { listenOnFreePort } from '../virtual-time/helpers.js';

const folder = mkdtempSync(join(tmpdir(), 'commands-'));
afterAll(() => rmSync(folder, { recursive: true }));
writeFileSync(join(folder, 'tool'), '#!/usr/bin/env node\n');
writeFileSync(join(folder, 'script'), '#!/bin/sh\nnode tool\n');
writeFileSync(join(folder, 'redis.conf'), '# port 1\nport 14\nsave ""\n');
writeFileSync(join(folder, 'replaces.env'), 'A=1\nNODE_OPTIONS=--no-warnings\n');
writeFileSync(join(folder, 'keeps.env'), '# NODE_OPTIONS=\nNODE_OPTIONS="$NODE_OPTIONS --no-warnings"\n');
writeFileSync(join(folder, 'clears'), '#!/bin/sh\nunset NODE_OPTIONS\nnode tool\n');
writeFileSync(join(folder, 'shebang.cjs'), '#!/usr/bin/env -S NODE_OPTIONS=--no-warnings node\n');
writeFileSync(join(folder, 'Makefile'), 'export PATH := /usr/bin:$(PATH)\nclean:\n\tredis-cli flushall\n');
writeFileSync(join(folder, 'seed'), '# /usr/bin/redis-cli\nPATH=$PWD/bin:$PATH\nredis-cli ping\n');
writeFileSync(join(folder, 'written-url'), 'env -i redis-cli -u redis://localhost:6379 ping\n');
writeFileSync(join(folder, 'given-url'), '/usr/bin/redis-cli -u "$REDIS_URL" ping\n');
const scripts = { redis: 'redis-server redis.conf', start: 'npm run redis', loop: 'npm run loop' };
writeFileSync(join(folder, 'package.json'), JSON.stringify({ scripts }));

mkdirSync(join(folder, 'nested'));
writeFileSync(join(folder, 'nested/flush'), '/usr/bin/redis-cli flushall\n');
writeFileSync(join(folder, 'nested/outer.conf'), 'include ../redis.conf\n');
writeFileSync(
  join(folder, 'nested/Makefile'),
  'export NODE_OPTIONS = --no-warnings\nseed:\n\tnode seed.js\n',
);
writeFileSync(
  join(folder, 'keeps.mk'),
  'NODE_OPTIONS:=$(NODE_OPTIONS) -a\nNODE_OPTIONS += -b\nseed:\n\tnode seed.js\n',
);

writeFileSync(join(folder, 'moves.conf'), 'dir nested\ninclude out*.conf\n');
writeFileSync(join(folder, 'empties'), 'env -i PATH="$PATH" node tool\n');
writeFileSync(join(folder, 'unsets'), 'exec env -u NODE_OPTIONS node tool\n');

const PATH = [join(folder, 'tools'), dirname(process.execPath)].join(delimiter);
const envPairs = [`PATH=${PATH}`, 'PORT=32', 'CLI=/usr/bin/redis-cli'];
const inShell = (...args: string[]) =>
  spawnPlanOf({ file: '/bin/sh', args: ['/bin/sh', '-c', ...args], envPairs, cwd: folder });
/** Returns the addresses at which the command starts servers, and which are therefore no longer redirected. */
const serversStartedBy = ({ servers }: SpawnPlan) =>
  servers.flatMap(({ addresses, how }) =>
    addresses.filter((one) => new AddressBook(() => []).own.expect(one, how)),
  );

describe('the shell command of a child process', () => {
  it.each([
    [true, 'node app.js "redis://a;b" 2>&1'],
    [true, 'DEBUG=1 ./tool | node other.js'],
    [true, 'cd . && node app.js > out.txt'],
    [false, './script'],
    [false, './shebang.cjs'],
    [false, 'node --run test'],
    [false, 'node app.js && redis-cli -u redis://cache flushall'],
    [false, 'node app.js $(redis-cli -u redis://cache get key)'],
    [false, 'node app.js "$(redis-cli -u redis://cache get key)"'],
    [false, 'missing-program'],
  ])('is recognized as running only Node.js (%s): %s', (expected, script) => {
    expect(inShell(script).runsOnlyNode).toBe(expected);
  });

  it.each([
    ['env $(cat replaces.env | xargs) node app.js', 'replaces.env'],
    ['set -a; . ./replaces.env; npm start', './replaces.env'],
    ['sh empties', 'empties'],
    ['sh unsets', 'unsets'],
    ['./clears', './clears'],
    ['. ./keeps.env; node app.js', undefined],
    ['cat replaces.env nested', undefined],
    ['./shebang.cjs', './shebang.cjs'],
    ['node shebang.cjs', undefined],
    ['make -C nested seed', join('nested', 'Makefile')],
    ['cd nested && sh ../clears', 'clears'],
    ['(cd nested; ../shebang.cjs)', 'shebang.cjs'],
    ['$PWD/clears', './clears'],
    ['eval "$(cat replaces.env)"; node app.js', 'replaces.env'],
    ['make -f keeps.mk', undefined],
  ])(
    '%s is checked for a file that removes the preload from NODE_OPTIONS, with the result %s',
    (script, file) => {
      expect(stepThatDropsPreload(inShell(script).steps)?.file).toBe(file);
    },
  );

  it.each([
    ['./clears', undefined],
    ['/opt/bin/node tool; ./clears', undefined],
    ['. ./replaces.env; /opt/bin/node tool', './replaces.env'],
    ['PATH=/usr/bin ./clears', './clears'],
  ])(
    '%s is checked for a file that removes the preload although node is wrapped on the PATH, with the result %s',
    (script, file) => {
      expect(stepThatDropsPreload(inShell(script).steps, PATH)?.file).toBe(file);
    },
  );

  // Nothing listens at these ports, and nothing connects to them.
  it.each([
    ['redis-server --port 16 --save ""', 16],
    ['nohup /opt/bin/valkey-server redis.conf &', 14],
    ['redis-server redis.conf --port 0 --tls-port 24', 24],
    ['npx redis-test-cluster server --port 26', 26],
    ['docker run --rm -p 127.0.0.1:27:6379 redis:7', 27],
    ['timeout 30 redis-server --port $PORT', 32],
    ['cd nested && redis-server outer.conf', 14],
    ['npm run -s redis', 14],
    ['npm run redis -- --port 34', 34],
    ['redis-server --include redis.conf', 14],
    ['redis-server moves.conf', 14],
    ['cd nested; redis-server $(pwd)/outer.conf', 14],
    ['stdbuf -oL redis-server --port 16', 16],
    ['for i in 1 2; do redis-server --port $((25 + i)) & done', 26, 27],
    ['yarn start', 14],
    ['node --run redis', 14],
    ['$(which redis-server) --port 16', 16],
    ['BIN="$(command -v redis-server)"; $BIN --port 16', 16],
    ['export PORT=16 && redis-server --port $PORT', 16],
    ['PORT=16 redis-server --port $PORT', 32],
    ['for p in 14 16; do redis-server --port $p & done; wait', 14, 16],
    ['for i in $(seq 6 8); do redis-server --port 2$i --daemonize yes; done', 26, 27, 28],
    ['redis-server --port $(cat port.txt)'],
    ['test -x $(which redis-server)'],
    ['npm run loop'],
    ['npm run toString'],
    ['docker run -p 28:5432 postgres'],
    ['redis-server --version'],
    ['which redis-server'],
    ['node worker.js --port 29'],
    ['redis-cli -p 30 ping'],
  ] as [string, ...number[]][])('%s is recognized as starting servers at %j', (script, ...ports) => {
    expect(serversStartedBy(inShell(script)).map(({ port }) => port)).toEqual(ports);
  });

  it.each([
    ['--dir nested --unixsocket own.sock', 'nested/own.sock'],
    ['--unixsocket own.sock --dir "my data"', 'my data/own.sock'],
  ])('is recognized as starting redis-server with %s on the Unix socket %s', (flags, path) => {
    expect(serversStartedBy(inShell(`redis-server --port 0 ${flags}`))).toEqual([
      unixSocketAddress(path, folder),
    ]);
  });

  it.each(['redis-server --port "$2"', 'exec redis-server "$@"'])(
    'has its positional parameters expanded in %s',
    (script) => {
      const command = inShell(script, 'sh', '--port', '16');
      expect(serversStartedBy(command)).toEqual([{ host: 'localhost', port: 16 }]);
    },
  );

  it.each([
    'redis-server --port ${constructor:-16}',
    'for __proto__ in 16; do redis-server --port $__proto__; done',
  ])('treats names such as constructor and __proto__ as plain shell variables in %s', (script) => {
    expect(serversStartedBy(inShell(script))).toEqual([{ host: 'localhost', port: 16 }]);
  });

  it('is recognized as starting a server only at those --bind addresses that this machine has', () => {
    const command = inShell('redis-server --port 16 --bind 127.0.0.1 127.0.0.2 -203.0.113.9');
    expect(serversStartedBy(command).map(({ host }) => host)).toEqual(['localhost', '127.0.0.2']);
  });

  it.each([
    ['REDIS_HOST=cache REDIS_PORT="6379"@ ./script'],
    ['cd . && env A="b c" REDIS_HOST=cache@ ./script'],
    ['export REDIS_HOST=cache@; ./script'],
    ['./script; REDIS_HOST=cache node tool'],
    ['REDIS_HOST=cache REDIS_PORT=$PORT ./script'],
    ['REDIS_HOST=cache REDIS_PORT=16 ./script'],
    ['REDIS_HOST=cache; ./script'],
    ['echo "; REDIS_HOST=cache a" REDIS_HOST=cache b'],
    ['cat <<END\nexport REDIS_HOST=cache\nEND'],
  ])('gets the address of the nodes inserted only where @ marks it in %j', (script) => {
    const given = script.replace('@', '');
    const edits = addressEdits(inShell(given).steps, { PATH }, ({ port }) =>
      port === 6379 ? { host: '127.0.0.1', port: 14, isSecure: false } : undefined,
    );
    expect(withEdits(['sh', '-c', given], edits)[2]).toBe(
      script.replace('@', " REDIS_HOST='127.0.0.1' REDIS_PORT='14'"),
    );
  });

  it('does not count as starting a server at a port that is already in use', async () => {
    let connections = 0;
    const port = await listenOnFreePort(createServer(() => connections++));
    expect(serversStartedBy(inShell(`redis-server --port ${port}`))).toEqual([]);
    expect(connections).toBe(0);
  });
});

it.each([
  [true, '/usr/bin/redis-cli ping'],
  [true, 'PATH=/usr/bin:/bin redis-cli ping'],
  [true, 'bash -lc "valkey-cli ping"'],
  [true, '/usr/bin/redis-benchmark -q'],
  [true, 'make clean'],
  [true, '$CLI ping'],
  [false, 'redis-cli ping'],
  [true, 'env -i redis-cli ping'],
  [true, 'sudo sh seed'],
  [true, 'test -x /usr/bin/redis-cli && /usr/bin/redis-cli ping'],
  [false, 'test -x /usr/bin/redis-cli && redis-cli ping'],
  [false, 'redis-cli ping && env -i true'],
  [false, 'env -i PATH="$PATH" redis-cli ping'],
  [true, 'cd nested && ./flush'],
  [true, 'cd "$PWD/nested"; sh flush'],
  [false, 'sh seed'],
  [true, 'sh written-url'],
  [false, 'sh given-url'],
  [false, 'PATH=/usr/bin ls'],
])('bypassesCliWrapper() returns %s for the script %s', (expected, script) => {
  expect(bypassesCliWrapper(inShell(script).steps, PATH)).toBe(expected);
});

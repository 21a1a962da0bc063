/** Overrides and `extends` give the services that Compose gives. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of Compose.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readCompose } from '../../src/run/stand-ins/compose/compose.js';
import { downloadedServer, needs } from '../support/needs.js';

const compose = downloadedServer('docker-compose');

const FILES = {
  '.env': 'BASE=sub/base.yml',
  'one.conf': 'hz 1',
  'two.conf': 'hz 2',
  'sub/one.conf': 'hz 3',
  'sub/base.yml': 'services: { base: { image: redis:7.2, command: /r.conf, volumes: [./one.conf:/r.conf] } }',
};
const MOUNTED = 'command: /r.conf, volumes: [./one.conf:/r.conf]';
const FROM_VARIABLE = `command: [sh, -c, 'redis-server --hz $\${HZ:-9}']`;

/** The fields of a service, those that override them, and the resulting directive hz and published ports. */
const MERGES = [
  ['ports: [7001:6379]', 'ports: [7001:6379, 7002:6379]', undefined, [7001, 7002]],
  ['ports: [7001:6379]', 'ports: !override [7002:6379]', undefined, [7002]],
  ['ports: [7001:6379]', 'ports: !reset [7002:6379]', undefined, []],
  [MOUNTED, 'volumes: [./two.conf:/r.conf]', '2', []],
  [MOUNTED, 'volumes: [{ type: bind, source: ./two.conf, target: /r.conf }]', '2', []],
  [MOUNTED, 'volumes: [./two.conf:/other.conf]', '1', []],
  ['command: --hz 4', 'command: [--hz, "5"]', '5', []],
  ['command: --hz 4', 'command: null', undefined, []],
  ['command: --hz 4', 'command: !reset null', undefined, []],
  [`${FROM_VARIABLE}, environment: [HZ=4]`, 'environment: { HZ: 5 }', '5', []],
  [`${FROM_VARIABLE}, environment: [HZ=4]`, 'environment: [OTHER=5]', '4', []],
  [`${FROM_VARIABLE}, environment: [HZ=4]`, 'environment: [HZ]', '9', []],
  [`${FROM_VARIABLE}, environment: { HZ: 4 }`, 'environment: { HZ: !reset null }', '9', []],
  [`${FROM_VARIABLE}, environment: { HZ: 4 }`, 'environment: !override { OTHER: 5 }', '9', []],
  ['command: --hz 4, profiles: [full]', 'profiles: !reset []', '4', []],
] as const;

const cache = (fields: string): string => `services: { cache: { ${fields} } }`;

const PROJECTS = [
  ...MERGES.flatMap(([first, second, hz, ports]) => {
    const base = cache(`image: redis:7.2, ${first}`);
    return Object.entries({
      'a second file': { 'a.yml': base, 'b.yml': cache(second) },
      include: { 'a.yml': 'include: [{ path: [x.yml, y.yml] }]', 'x.yml': base, 'y.yml': cache(second) },
      extends: { 'a.yml': cache(`extends: { file: x.yml, service: cache }, ${second}`), 'x.yml': base },
    }).map(([way, files]) => [`${second} after ${first}, by ${way}`, files, hz, ports] as const);
  }),
  [
    'an extended file in another folder',
    { 'a.yml': cache("extends: { file: '${BASE}', service: base }") },
    '3',
    [],
  ],
  [
    'a service that is removed, and one that is replaced',
    {
      'a.yml': 'services: { other: { image: redis }, cache: { image: redis, command: --hz 4 } }',
      'b.yml': 'services: { other: !reset null, cache: !override { image: redis } }',
    },
    undefined,
    [],
  ],
  [
    'a service named __proto__ that another one depends on',
    {
      'a.yml':
        'services: { __proto__: { image: busybox }, cache: { image: redis, depends_on: [__proto__] } }',
    },
    undefined,
    [],
  ],
  [
    'a config that a second file replaces',
    {
      'a.yml': `${cache('image: redis, command: /r.conf, configs: [r.conf]')}\nconfigs: { r.conf: { file: one.conf } }`,
      'b.yml': 'configs: { r.conf: { file: two.conf } }',
    },
    '2',
    [],
  ],
] as const;

/** @returns the paths of a.yml and b.yml. */
function write(files: object): string[] {
  const folder = mkdtempSync(join(tmpdir(), 'rtc-merge-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries({ ...FILES, ...files })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return ['a.yml', 'b.yml'].filter((name) => name in files).map((name) => join(folder, name));
}

async function serversIn(paths: string[]) {
  const { options, seats } = await readCompose(paths, {});
  return seats.map(({ deployment, addresses }) => ({
    hz: Object(options.servers)[deployment].config.hz,
    ports: addresses.flatMap((address) => /^localhost:(\d+)/.exec(address)?.[1] ?? []).map(Number),
  }));
}

describe.each(PROJECTS)('merging Compose files: %s', (_, files, hz, ports) => {
  it('gives one server with the merged settings', async () => {
    expect(await serversIn(write(files))).toEqual([{ hz, ports }]);
  });

  it('gives the same server as the output of docker-compose config', needs(compose), async () => {
    const flags = write(files).flatMap((path) => ['-f', path]);
    const merged = execFileSync(compose.path, ['-p', 'shop', ...flags, 'config'], { env: {}, stdio: 'pipe' });
    expect(await serversIn(write({ 'a.yml': merged }))).toEqual([{ hz, ports }]);
  });
});

it.each(['missing', 'constructor', '__proto__'])(
  'a Compose file that extends the undefined service %s is refused',
  async (name) => {
    const paths = write({ 'a.yml': cache(`image: redis, extends: ${name}`) });
    await expect(readCompose(paths, {})).rejects.toThrow(`${name}' has no definition`);
  },
);

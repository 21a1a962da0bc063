/** Reading a Compose file for `run --compose`. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of Compose.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { parseRunArguments } from '../../src/run/launcher/arguments.js';
import { resolveRunOptions } from '../../src/run/launcher/options.js';
import { readCompose } from '../../src/run/stand-ins/compose/compose.js';
import { MARKED_ENCODINGS } from '../support/encodings.js';
import { needs, posix } from '../support/needs.js';

function read(text: string | Buffer, files: Record<string, string> = {}, environment = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'rtc-compose-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries({ ...files, 'compose.yml': text })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return readCompose([join(folder, 'compose.yml')], environment);
}

const service = (fields: string): string => `services:\n  cache:\n    image: redis:7.2\n    ${fields}`;

describe('a Compose service', () => {
  it('gets a stand-in if it uses a directive of Redis 8.12, but is skipped if the directive is misspelt', async () => {
    const node = (name: string): string =>
      `{ image: "redis:8.12", command: --cluster-enabled yes --${name} no }`;
    const { options, report } = await read(
      `one: ${node('cluster-bus-port-protected-mode')}\ntwo: ${node('cluster-bus-protected-mode')}`,
    );
    expect(options.cluster).toMatchObject({ masters: 1 });
    expect(report).toMatch(/skipped two, because .*Bad directive/);
  });

  it('gets no password from a comment in its ACL file', async () => {
    const { options } = await read(
      `primary: { image: "redis:8.8", command: --aclfile /u.acl, volumes: ["./u.acl:/u.acl"] }
replica: { image: "redis:8.8", command: --replicaof primary 6379 }`,
      { 'u.acl': 'user default on nopass ~* &* +@all\n# default user for the tests\n' },
    );
    expect(options.servers).toMatchObject([{ replicas: 1 }]);
  });

  it('in a network named constructor is skipped as a replica of a primary in a network named Object', async () => {
    const { report } = await read(
      `primary: { image: redis, networks: [Object] }
replica: { image: redis, command: --replicaof primary 6379, networks: [constructor] }`,
    );
    expect(report).toContain('skipped replica, because it shares no network with primary');
  });

  it.each(['constructor', '__proto__'])('reads its directives from a config named %s', async (name) => {
    const { options } = await read(
      service(
        `command: redis-server /${name}\n    configs: [${name}]\nconfigs: { ${name}: { content: hz 20 } }`,
      ),
    );
    expect(JSON.stringify(options.servers)).toMatch(/hz\W+20/);
  });

  it('causes a warning only if it is skipped or its stand-in is another Redis version', async () => {
    expect((await read('cache: { image: redis, restart: always }')).warnings).toBeNull();
    const { warnings } = await read('cache: { image: "redis:5" }\nstore: { build: ., ports: [6385:6379] }');
    expect(warnings?.split('\n').slice(1)).toEqual([
      expect.stringContaining('skipped store'),
      expect.stringContaining('6.2'),
    ]);
  });

  it('is reported as skipped if it is built from a Dockerfile, in a Compose file of version 1', async () => {
    const { report } = await read('cache: { image: redis }\nstore: { build: ., ports: [6385:6379] }');
    expect(report).toContain('skipped store, because it is built from a Dockerfile.');
  });

  it('gets a line in the startup report if it has a Unix socket, is built from a Dockerfile, or has no image', async () => {
    const { report } = await read(
      service(
        'command: --unixsocket /tmp/r.sock\n  store: { build: ., ports: [6385:6379] }\n  redis: { command: x }',
      ),
    );
    expect(report).toContain('cache has no Unix socket.');
    expect(report).toContain('skipped store, because it is built from a Dockerfile.');
    expect(report).toContain('skipped redis, because it names no image.');
  });

  it.each([
    ['command: redis-server --requirepass "a b"', 'a b'],
    ['command: [--requirepass, "007"]', '007'],
    // These values are those of `docker compose config` 5.5.1.
    ['command: --requirepass a;b', 'a'],
    ['command: --requirepass a && echo b', 'a'],
    ['command: --requirepass a 2>&1', 'a'],
    ['command: --requirepass "a;(\\t"\\>', 'a;(\t>'],
    ['command: --requirepass $$(cat /x; y)', '$(cat /x; y)'],
    ...[
      ['0123', '83'],
      ['"0123"', '0123'],
      ['089', '89'],
      ['012345678', '1.2345678e+07'],
      ['12345678', '12345678'],
      ['1.10', '1.1'],
      ['1_000', '1000'],
      ['True', 'true'],
      ['1:30', '1:30'],
    ].map(([given, value]): [string, string] => [
      `command: sh -c 'redis-server --requirepass $$P'\n    environment: { P: ${given} }`,
      String(value),
    ]),
    [`command: sh -c 'echo requirepass piped | redis-server -'`, 'piped'],
    ['command: --requirepass ${FROM_FILE}', 'p$w'],
    ['command: --requirepass ${UNSET:-${OWN}!}', 'own!'],
    [`command: sh -c 'redis-server --requirepass "$$FROM_FILE"'\n    env_file: .env`, 'p$w'],
    [`command: [sh, -c, redis-server --requirepass $$OWN]\n    environment: [OWN]`, 'own'],
    ['command: /etc/r.conf\n    volumes: [./redis.conf:/etc/r.conf:ro]', 'in a file'],
    ['command: /etc/redis.conf\n    volumes: [{ type: bind, source: ., target: /etc }]', 'in a file'],
    [
      `command: sh -c 'redis-server --requirepass $$(cat /run/secrets/s)'\n    secrets: [s]\nsecrets: { s: { environment: OWN } }`,
      'own',
    ],
    ['extends: { file: base.yml, service: base }', 'of the base'],
  ])('has its password from %j', async (fields, requirepass) => {
    const files = {
      '.env': "# comment\r\nexport FROM_FILE='p$w'\r\nOWN=hidden\r\n",
      'redis.conf': 'bind 0.0.0.0\ndir /data\nrequirepass "in a file"\n',
      'base.yml':
        'x-base: &base { command: [--requirepass, of the base] }\nservices: { base: { <<: *base } }',
    };
    const { options } = await read(service(fields), files, { OWN: 'own' });
    expect(options.servers).toEqual([
      {
        version: '7.2',
        modules: [],
        replicas: 0,
        config: { requirepass, save: '3600 1 300 100 60 10000', 'protected-mode': 'no' },
        addresses: [],
      },
    ]);
  });

  it.each([
    ['ports: [6380:6379, 8001:8001, 6379]', ['localhost:6380', 'cache:6379']],
    [
      `ports: ['127.0.0.1:6380:6379/tcp', '[::1]:6381:6379', '6382:6379/udp']`,
      ['localhost:6380', 'localhost:6381', 'cache:6379'],
    ],
    ['ports: [{ target: 6379, published: 6380 }]', ['localhost:6380', 'cache:6379']],
    ['ports: [7000-7002:6378-6380]', ['localhost:7001', 'cache:6379']],
    ['ports: [6380:6379]\n    networks: [n]\nnetworks: { n: { internal: true } }', ['cache:6379']],
    ['ports: [6380:6379]\n    network_mode: none', ['cache:6379']],
    ['network_mode: host\n    command: --port 7000', ['localhost:7000', 'cache:7000']],
    ['container_name: One\n    networks: { n: { aliases: [two] } }', ['cache:6379', 'one:6379', 'two:6379']],
  ])('has its addresses from %j', async (fields, addresses) => {
    expect((await read(service(fields))).seats).toEqual([
      { deployment: 0, member: 0, topology: 'server', addresses },
    ]);
  });

  it.each([
    ['build: .', 'it is built from a Dockerfile'],
    ['profiles: [full]', "its profile 'full' is not in COMPOSE_PROFILES"],
    ['command: --requirepass ${SECRET:?}', 'it needs a value for the variable SECRET'],
    ['command: /etc/redis.conf', "it reads '/etc/redis.conf', which is not a file in its volumes"],
    ['command: --maxmemory much', 'its server would not start'],
    ['command: --loadmodule /cell.so', "it loads the module '/cell.so'"],
    ['command: --replicaof other 6379', "it follows 'other:6379'"],
    ['ports: [redis]', "'redis' in its ports is no port mapping"],
    ['ports: [localhost:6390:6379]', "'localhost:6390:6379' in its ports is no port mapping"],
    ['ports: [6379: 6379]', 'one of its ports has no target, or has a space after its colon'],
    [
      'entrypoint: /s\n    configs: [s]\nconfigs: { s: { content: "#!/bin/sh\\r\\nredis-server" } }',
      "its script '/s' has Windows line endings",
    ],
    [
      'command: sh -ec "valkey-cli ping; redis-server"',
      "its command starts no server ('valkey-cli: not found')",
    ],
    ['ports: 6379:6379', 'its ports must be a list'],
    ['environment: A=b', 'its environment must be a list or a mapping'],
    ['container_name: a b', "'a b' is no valid container_name"],
    ['command: [--port, 6379]', 'its command is neither a text nor a list of texts'],
    ['command: --requirepass a(b', "its command has '(' outside of quotes"],
    ['extends: cache', 'it extends itself'],
    ['comand: --requirepass p', "Compose has no key 'comand' (did you mean command?)"],
    ['post_start: [{ command: redis-cli set a 1 }]', 'its post_start commands cannot be run'],
    [
      'command: --bind 127.0.0.1 ::1',
      "with 'bind 127.0.0.1 ::1' nothing outside of its container reaches it",
    ],
    ['command: --protected-mode yes', 'in protected mode and without a password it refuses'],
    ['command: --daemonize yes', "with 'daemonize yes' its container exits at once"],
    ['command: sh -c "redis-server --daemonize yes"', "with 'daemonize yes' its container exits at once"],
    ['command: --dir /var/lib/redis', "its dir '/var/lib/redis' is no folder of the container"],
    [
      'command: --logfile /var/log/redis/r.log',
      "its server has to write '/var/log/redis/r.log': No such file",
    ],
    [
      'command: --appendonly yes\n    volumes: [.:/data:ro]',
      "its server has to write '/data/appendonlydir': Read-only",
    ],
    [
      'command: redis-sentinel /s.conf\n    volumes: [./s.conf:/s.conf:ro]',
      "its server has to write '/s.conf': Read-only",
    ],
    [
      `command: sh -ec 'echo >> /s.conf; redis-server'\n    volumes: [./s.conf:/s.conf:ro]`,
      "its command starts no server ('sh: /s.conf: Read-only file system')",
    ],
    [
      `command: sh -c 'echo > /etc/redis/r.conf && redis-server'`,
      "its command starts no server ('sh: /etc/redis/r.conf: No such file",
    ],
    [`command: sh -c 'cd /app && redis-server'`, "its command starts no server ('sh: cd: can't cd to /app')"],
    ['command: --tls-port 1 --tls-cert-file /r.crt', "it reads '/r.crt', which is not a file in its volumes"],
    ['command: --tls-port 1', 'it has a tls-port but no tls-cert-file'],
    ['command: --loadmodule /rejson.so', "it reads '/rejson.so', which is not a file in its volumes"],
  ])('with %j is skipped, and the report says why', (fields, cause) =>
    expect(read(service(fields), { 's.conf': '' })).rejects.toThrow(`\n  skipped cache, because ${cause}`),
  );

  it('is skipped if its script is not executable', needs(posix()), () =>
    expect(read(service('entrypoint: /s\n    volumes: [./s:/s]'), { s: '' })).rejects.toThrow(
      "\n  skipped cache, because its script '/s' is not executable",
    ),
  );

  it.each([
    'command: --bind 127.0.0.1 --protected-mode yes\n    network_mode: host',
    'command: --protected-mode yes --requirepass p',
    'command: --dir /var/lib/redis\n    volumes: [data:/var/lib/redis]',
    'command: --dir /cache\n    tmpfs: /cache:size=1m',
    'command: --dir /app\n    working_dir: /app',
    `command: sh -c 'mkdir -p /a/b && echo > /a/b/r.conf && redis-server /a/b/r.conf --dir /a'`,
    'command: --tls-port 1 --tls-cert-file /tls/r.crt --tls-key-file /tls/r.key\n    volumes: [certs:/tls]',
  ])('with %j gets a stand-in', async (fields) =>
    expect((await read(service(fields))).report).toContain('took cache:'),
  );

  it.each([
    [
      'restart: always\n    deploy: { replicas: 1, resources: {} }\n    x-own: 1',
      'These keys have no effect: restart, deploy.resources.',
    ],
    ['command: --user u on >p', "the command of cache ends before '>'"],
    ['volumes: [data:/data]', "does not define 'data', which cache has under volumes."],
    ['depends_on: { db: {} }', "does not define 'db'"],
    ['', 'No server is published at localhost:6379, but here it leads to cache, unless'],
    ['command: --replica-announce-ip 10.0.0.1', 'in place of their replica-announce-ip.'],
    ['command: --cluster-enabled yes', 'No service is seen to create the cluster.'],
    [
      `command: sh -c 'redis-server --daemonize yes && tail -f /dev/null'`,
      'after the start of its server is not run.',
    ],
  ])('with %j gets a notice', async (fields, notice) =>
    expect((await read(service(fields))).report).toContain(notice),
  );

  it.each([
    ['STANDALONE=1', 'at all:7006.'],
    ['STANDALONE=true', 'at all:7007.'],
    ['SENTINEL=true', 'skipped all, because it runs Sentinels'],
    ['STANDALONE=0', 'took all:'],
  ])('of grokzen/redis-cluster with %s is reported as %j', async (variable, line) => {
    const all = `all: { image: grokzen/redis-cluster, environment: [${variable}] }`;
    expect((await read(`${service('')}\n  ${all}`)).report).toContain(line);
  });

  it.each([
    [6, '', 3, 1],
    [7, '', 3, 1],
    [9, '', 3, 2],
    [6, '--requirepass secret', 3, 1],
  ])(
    'among %i cluster nodes with %j that no service joins gets a warning that says how to get replicas',
    async (count, flags, masters, replicas) => {
      const node = { image: 'redis', command: `--cluster-enabled yes ${flags}` };
      const nodes = Object.fromEntries(Array.from({ length: count }, (_, index) => [`node${index}`, node]));
      const guessed = await read(JSON.stringify({ services: nodes }));
      expect(guessed.options.cluster).toMatchObject({ masters: count, replicas: 0 });
      expect(guessed.warnings).toContain(`All ${count} nodes of the cluster are masters`);
      expect(guessed.warnings).not.toContain('secret');
      const command = /redis-cli .*/.exec(guessed.warnings ?? '')?.[0].replace('PASSWORD', 'secret');
      const created = await read(
        JSON.stringify({ services: { ...nodes, create: { image: 'redis', command } } }),
      );
      expect(created.options.cluster).toMatchObject({ masters, replicas });
      expect(created.report).not.toContain('To get replicas');
    },
  );

  it('in cluster mode still joins the cluster when a grokzen/redis-cluster service in the file is skipped', async () => {
    const all = 'all: { image: grokzen/redis-cluster, environment: [SENTINEL=true] }';
    const nodes = [...'abcdef'].map((name) => `${name}: { image: redis, command: --cluster-enabled yes }`);
    const { options } = await read(`services: { ${all}, ${nodes.join(', ')} }`);
    expect(options.cluster).toMatchObject({ masters: 6, replicas: 0 });
  });

  it('makes localhost:6379 unreachable if it is published at another port', async () => {
    const composition = await read(service('ports: [6380:6379]'));
    const unreachable = () => resolveRunOptions(parseRunArguments(['--', 'npm']), composition).unreachable;
    expect(unreachable()).toEqual(['localhost:6379']);
    vi.stubEnv('REDIS_TEST_CLUSTER_SETUP', '{"passThrough":["127.0.0.1:6379"]}');
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(unreachable()).toEqual([]);
  });

  it('gets enable-debug-command no in place of local, because no client is inside its container', async () => {
    const { options } = await read(service('command: --enable-debug-command local'));
    expect(options.servers).toMatchObject([{ config: { 'enable-debug-command': 'no' } }]);
  });

  it.each([
    ['image: redis:8, command: --save 1 1', 4],
    ['image: redis:8, command: sh -c redis-server', 0],
    ['image: redis:8, command: sh -c "exec docker-entrypoint.sh redis-server"', 4],
    ['image: redis:8, entrypoint: redis-server', 0],
    ['image: redis/redis-stack, command: redis-stack-server', 4],
    ['image: redis/redis-stack, command: redis-server --protected-mode no', 0],
    ['image: redislabs/rejson', 4],
    ['image: redislabs/rejson, command: redis-server', 0],
    ['image: redislabs/rejson, command: redis-server --loadmodule /usr/lib/redis/modules/rejson.so', 1],
  ])('with %j has %i modules', async (fields, length) => {
    const { options } = await read(`services: { cache: { ${fields} } }`);
    expect(options.servers).toMatchObject([{ modules: { length } }]);
  });
});

describe('the arguments of modules', () => {
  const stack = (fields: string) => read(`services: { cache: { image: redis/redis-stack, ${fields} } }`);

  it.each([
    // https://github.com/RediSearch/RediSearch/issues/4493
    ['', 'search-max-search-results', '10000'],
    ['environment: [REDISEARCH_ARGS=maxsearchresults -1]', 'search-max-search-results', '2147483647'],
    ['environment: [REDISEARCH_ARGS=NOGC DEFAULT_DIALECT 2]', 'search-default-dialect', '2'],
    ['environment: [REDISTIMESERIES_ARGS=DUPLICATE_POLICY LAST]', 'ts-duplicate-policy', 'LAST'],
    ['environment: [REDISBLOOM_ARGS=INITIAL_SIZE 400]', 'bf-initial-size', '400'],
    [
      'command: redis-server --protected-mode no --loadmodule /redisearch.so MINPREFIX 1',
      'search-min-prefix',
      '1',
    ],
  ])('with %j set %s to %s', async (fields, name, value) => {
    const { options, report } = await stack(fields);
    expect(JSON.stringify(options.servers)).toMatch(new RegExp(`"${name}":\\W+${value}\\b`));
    expect(report.includes('module arguments')).toBe(fields.includes('NOGC'));
  });

  it('are named in the report, without their values, if they have no effect', async () => {
    const { options, report } = await stack('environment: [REDISEARCH_ARGS=TIMEOUT=5 OSS_GLOBAL_PASSWORD p]');
    expect(report).toContain('arguments of cache have no effect: TIMEOUT=..., OSS_GLOBAL_PASSWORD.');
    expect(JSON.stringify(options.servers)).not.toContain('search-');
  });
});

describe('a replication group, Sentinel group or cluster of services', () => {
  const reportOf = async (primary: string, other: string, image = 'redis:7.2'): Promise<string> =>
    (
      await read(
        `services: { m: { image: redis:7.2, command: redis-server ${primary} }, r: { image: ${image}, ${other} } }`,
      )
    ).report;
  const replica = (flags = ''): string => `command: --replicaof m 6379 ${flags}`;
  const sentinel = (lines: string, host = 'm'): string =>
    `command: [sh, -c, 'echo "sentinel monitor g ${host} 6379 1\\n${lines}" > s.conf; redis-sentinel s.conf']`;
  const RESOLVES = 'sentinel resolve-hostnames yes\\n';

  it.each([
    ['--requirepass p', replica(), 'it has no masterauth, and m needs a password'],
    ['--requirepass p', replica('--masterauth q'), 'm does not accept its masterauth'],
    ['', replica('--masterauth p'), 'm does not accept its masterauth'],
    [
      '--user u on ">p" +@all -@dangerous',
      replica('--masteruser u --masterauth p'),
      'its user may not run PSYNC on m',
    ],
    ['--user u on ">p"', replica('--masteruser u --masterauth q'), 'm does not accept its masterauth'],
    ['', replica('--requirepass p'), 'its password is not that of m'],
    ['', `${replica()}, networks: [other]`, 'it shares no network with m'],
    [', ports: [6379:6379]', 'command: --replicaof localhost 6379', "'localhost' is its own container"],
    [', ports: [6379:6379]', 'ports: [6379:6379]', 'm has published port 6379 already'],
    ['', sentinel(''), "it monitors the name 'm' without 'sentinel resolve-hostnames yes'"],
    ['--requirepass p', sentinel(RESOLVES), "it has no 'sentinel auth-pass'"],
    [
      '--requirepass p',
      sentinel(`${RESOLVES}sentinel auth-pass g q`),
      "m does not accept its 'sentinel auth-pass'",
    ],
  ])('with the primary %j skips the service %j', async (primary, other, cause) =>
    expect(await reportOf(primary, other)).toContain(`skipped r, because ${cause}`),
  );

  it.each([
    ['--user u on ">p" +psync', replica('--masteruser u --masterauth p'), undefined],
    [', ports: [6380:6379]', 'command: --replicaof localhost 6380, network_mode: host', undefined],
    ['', sentinel(`${RESOLVES}sentinel auth-pass g p`), undefined],
    ['', sentinel('', '$$(getent hosts m | awk "{ print \\$$1 }")'), undefined],
    ['', sentinel(''), 'redis:6.0'],
  ])('with the primary %j includes the service %j', async (primary, other, image) =>
    expect(await reportOf(primary, other, image)).toContain('took r:'),
  );

  it('reports requirepass as not applied if only the primary sets it', async () =>
    expect(await reportOf('--requirepass p', replica('--masterauth p'))).toContain(
      'are not applied: requirepass.',
    ));

  it('does not report a directive as not applied if a replica only sets it to its default', async () =>
    expect(await reportOf('', replica('--slave-read-only yes'))).not.toContain('are not applied'));

  const clusterWith = (create: string) => {
    const nodes = [...'abc'].map(
      (name, index) =>
        `${name}: { image: redis, command: --cluster-enabled yes --requirepass p, ports: [${6379 + index}:6379] }`,
    );
    return read(
      `services: { ${nodes.join(', ')}, init: { image: redis, command: sh -c 'redis-cli --cluster create ${create}' } }`,
    );
  };

  it('is refused if --cluster create lists a node twice', () =>
    expect(clusterWith('a:6379 b:6379 b:6379 -a p --cluster-yes')).rejects.toThrow('lists a node twice'));

  it.each([
    ['a:6379 b:6379 c:6379 --cluster-yes', 'it does not have the password of a'],
    ['a:6379 b:6379 c:6381 -a p --cluster-yes', "'c:6381' is none of the nodes that were taken"],
    ['a:6379 b:6379 d:6379 -a p --cluster-yes', "'d:6379' is none of the nodes that were taken"],
    ['a:6379 b:6379 -a p --cluster-yes', 'redis-cli needs at least 3 masters'],
    ['a:6379 b:6379 c:6379 -a p', 'nothing answers the question of redis-cli'],
  ])('is no cluster after --cluster create %s', (create, cause) =>
    expect(clusterWith(create)).rejects.toThrow(`init cannot create the cluster: ${cause}`),
  );

  it.each([
    '$$(dig a +short):6379 $$(dig +short b):6379 $$(dig c +short):6379',
    '$$A:6379 $$B:6379 $$C:6379',
  ])('is a cluster after --cluster create %s', async (addresses) =>
    expect((await clusterWith(`${addresses} -a p --cluster-yes`)).options.cluster?.masters).toBe(3),
  );
});

describe('a service that is built on an image of Redis', () => {
  const built = (fields: string, lines: string) =>
    read(`services: { store: { ${fields} }, other: { image: redis } }`, {
      'redis/Dockerfile': `ARG TAG=7.2\n# The base\nFROM redis:\${TAG}\n${lines}`,
      'redis/redis.conf': 'hz 1\n',
      'redis/start.sh': '#!/bin/sh\nexec redis-server --hz $HZ',
      'redis/docker-entrypoint.sh': '#!/bin/sh\nexec "$@" --hz 7',
      'redis/vault.sh': '#!/bin/sh\nvault login\nexec "$@"',
      'test.conf': 'hz 2',
    });
  const COPIED =
    'COPY redis.conf /usr/local/etc/redis/\nCMD ["redis-server", \\\r\n "/usr/local/etc/redis/redis.conf"]';
  const SCRIPT = 'ENV HZ 4\nADD --chown=redis start.sh /\nRUN chmod +x /start.sh\nENTRYPOINT ["/start.sh"]';

  it.each([
    ['build: redis', COPIED, '1'],
    ['build: redis, image: shop/store', COPIED, '1'],
    ['build: redis, volumes: [./test.conf:/usr/local/etc/redis/redis.conf]', COPIED, '2'],
    ['build: redis, command: --hz 3', COPIED, '3'],
    ['build: redis', SCRIPT, '4'],
    ['build: redis', 'COPY docker-entrypoint.sh /usr/local/bin/', '7'],
    [
      'build: redis',
      'COPY docker-entrypoint.sh /\nENTRYPOINT ["/docker-entrypoint.sh"]\nCMD ["redis-server"]',
      '7',
    ],
    ['build: redis, environment: [HZ=5]', SCRIPT, '5'],
    [
      'build: redis',
      'WORKDIR /conf\nCOPY . .\nRUN echo hz 6 >> redis.conf\nCMD redis-server redis.conf',
      '6',
    ],
  ])('with %s and the instructions %j has hz %s', async (fields, lines, hz) => {
    expect((await built(fields, lines)).options.servers).toMatchObject([
      { version: '7.2', config: { hz } },
      {},
    ]);
  });

  it('takes its release from a build argument', async () => {
    const { options } = await built('build: { dockerfile: redis/Dockerfile, args: [TAG=7.4] }', '');
    expect(options.servers).toMatchObject([{ version: '7.4' }, {}]);
  });

  it.each([
    ['RUN apt-get install make', 'apt-get'],
    ['COPY --from=builder /module.so /', 'copies from another image'],
    ['COPY vault.sh /usr/local/bin/docker-entrypoint.sh', 'vault'],
    ['COPY none.conf /', "copies 'none.conf'"],
  ])('is skipped because of %s', async (line, cause) => {
    expect((await built('build: redis', line)).report).toMatch(
      new RegExp(`skipped store, because .*${cause}`),
    );
  });
});

const readServices = (services: object) => read(JSON.stringify({ services }));

describe('Compose services that share a network namespace through network_mode', () => {
  const sharing = (command: string, network_mode = 'service:a') => ({
    image: 'redis',
    command,
    network_mode,
  });
  const node = (port: number) => sharing(`--port ${port} --cluster-enabled yes`);

  it('form a cluster at the ports and the name of the first node', async () => {
    const { seats, report } = await readServices({
      a: { ...node(7001), network_mode: undefined, ports: ['7001-7003:7001-7003'] },
      b: node(7002),
      c: node(7003),
      init: sharing('redis-cli --cluster create 127.0.0.1:7001 127.0.0.1:7002 a:7003 --cluster-yes'),
    });
    expect(seats.map(({ addresses }) => addresses)).toEqual([
      ['localhost:7001', 'a:7001'],
      ['localhost:7002', 'b:7002', 'a:7002'],
      ['localhost:7003', 'c:7003', 'a:7003'],
    ]);
    expect(report).not.toMatch(/network_mode|add-node/);
  });

  /** Reads a file in which `--cluster create` makes three shards, and `add-node` joins the service `added`. */
  function readWithAddedNode(replicas: number) {
    const ports = Array.from({ length: 3 * (1 + replicas) }, (_, index) => 7001 + index);
    const listed = ports.map((port) => `127.0.0.1:${port}`).join(' ');
    return readServices({
      a: { ...node(7001), network_mode: undefined, ports: ['7001-7009:7001-7009'] },
      ...Object.fromEntries(ports.slice(1).map((port) => [`n${port}`, node(port)])),
      added: node(7009),
      init: sharing(`redis-cli --cluster create ${listed} --cluster-replicas ${replicas} --cluster-yes`),
      join: sharing('redis-cli --cluster add-node 127.0.0.1:7009 127.0.0.1:7001'),
    });
  }

  it.each([0, 1])('skip a node that --cluster create does not list (replicas: %i)', async (replicas) => {
    const { options, warnings } = await readWithAddedNode(replicas);
    expect(options.cluster).toMatchObject({ masters: 3, replicas });
    expect(options.unreachable).toContain('localhost:7009');
    expect(warnings).toMatch(/skipped added, because .*add-node is not run/);
  });

  it.each([
    ['service:a', { ports: ['6380:6379'] }, ['localhost:6380', 'cache:6379', 'a:6379']],
    [
      'container:x',
      { container_name: 'x', ports: ['6380:6379'] },
      ['localhost:6380', 'cache:6379', 'a:6379', 'x:6379'],
    ],
    ['service:a', { network_mode: 'host' }, ['localhost:6379', 'cache:6379', 'a:6379']],
    ['service:a', { ports: ['3000:3000'] }, ['cache:6379', 'a:6379']],
    ['service:a', { ports: ['${UNSET:?}:3000'] }, ['cache:6379']],
    ['service:a', { network_mode: 'service:cache' }, ['cache:6379']],
    ['service:missing', {}, ['cache:6379']],
  ])(
    'with network_mode %s and the non-Redis service %j have the addresses %j',
    async (mode, fields, addresses) => {
      const { seats, options } = await readServices({
        cache: sharing('redis-server', mode),
        a: { image: 'node', ...fields },
      });
      expect(seats).toMatchObject([{ addresses }]);
      expect(options.unreachable).toEqual([]);
    },
  );

  it.each([
    ['--port 6379', '--port 6380 --replicaof 127.0.0.1 6379', ['localhost:7000', 'localhost:7001']],
    ['--replicaof localhost 6380', '--port 6380', ['localhost:7001', 'localhost:7000']],
  ])('replicate over the loopback address with %j and %j', async (command, other, published) => {
    const { seats, options } = await readServices({
      a: { image: 'redis', command, ports: ['7000-7001:6379-6380'] },
      b: sharing(other),
    });
    expect(options.servers).toMatchObject([{ replicas: 1 }]);
    expect(seats.map(({ addresses }) => addresses[0])).toEqual(published);
  });
});

describe('a node that --cluster create does not list', () => {
  const CREATE = 'redis-cli --cluster create a:6379 b:6379 c:6379 --cluster-yes';
  const add = (address: string): string => `redis-cli --cluster add-node ${address} a:6379 --cluster-slave`;

  it.each([
    [[CREATE], []],
    [[`${CREATE} && ${add('d:6379')}`], ['d']],
    [[add('e:6379'), CREATE], ['e']],
    [[`${CREATE}; for n in d e; do ${add('$$n:6379')}; done`], ['d', 'e']],
    [[`${CREATE}; for n in $$(cat /nodes); do ${add('$$n')}; done`], ['d', 'e']],
  ])(
    'is skipped after the scripts %j, and the warning blames --cluster add-node for the nodes %j',
    async (scripts, added: string[]) => {
      const { warnings } = await readServices(
        Object.fromEntries([
          ...[...'abcde'].map((name) => [name, { image: 'redis', command: '--cluster-enabled yes' }]),
          ...scripts.map((script, index) => [
            `init${index}`,
            { image: 'redis', command: ['sh', '-c', script] },
          ]),
        ]),
      );
      for (const name of 'de') {
        const reason = added.includes(name) ? 'add-node is not run' : 'the launcher has only one';
        expect(warnings).toMatch(new RegExp(`skipped ${name}, because .*${reason}`));
      }
    },
  );
});

describe('a data file of a service', () => {
  const warningsOf = async (fields: string, image = 'redis') => {
    const files = {
      'seed/dump.rdb': 'REDIS0009',
      'seed/Dockerfile': 'FROM redis\nCOPY dump.rdb /data/',
      'other/backup': 'REDIS0009',
      'other/appendonlydir/appendonly.aof.manifest': '',
    };
    return (await read(`services: { cache: { image: ${image}, ${fields} } }`, files)).warnings;
  };

  it.each([
    ['volumes: [./seed/dump.rdb:/data/dump.rdb]', '/data/dump.rdb'],
    ['volumes: [./seed:/data]', '/data/dump.rdb'],
    ['volumes: [./seed/dump.rdb:/prod.rdb]', '/prod.rdb'],
    ['volumes: [./other:/db], command: --dir /db --dbfilename backup', '/db/backup'],
    ['volumes: [./other:/data], command: --appendonly yes', '/data/appendonlydir/appendonly.aof.manifest'],
    [`volumes: [./seed:/seed], command: sh -c 'cp /seed/dump.rdb /data/ && redis-server'`, '/data/dump.rdb'],
    ['build: seed', '/data/dump.rdb'],
  ])('is reported as not loaded with %s', async (fields, path) =>
    expect(await warningsOf(fields)).toContain(
      `These data files of cache are not loaded: ${path}. To seed the nodes from an RDB file, call restore(await readSnapshot(file)) on the handle from connectServer().`,
    ),
  );

  it("is found in the data folder of Bitnami's image", async () =>
    expect(
      await warningsOf(
        'volumes: [./seed:/bitnami/redis/data], environment: [REDIS_PASSWORD=p]',
        'bitnami/redis',
      ),
    ).toContain('not loaded: /bitnami/redis/data/dump.rdb.'));

  it.each([
    'volumes: [./other:/data]',
    'volumes: [./missing:/data]',
    `volumes: [./seed:/data], command: sh -c 'rm -f dump.rdb && redis-server'`,
  ])('is not reported with %s', async (fields) => expect(await warningsOf(fields)).toBeNull());
});

describe('the flag --compose', () => {
  it('can be repeated', () =>
    expect(parseRunArguments(['--compose', 'a.yml', '--compose=b.yml', '--', 'npm']).compose).toEqual([
      'a.yml',
      'b.yml',
    ]));

  it('warns that the configured option server is not applied, because the Compose file replaces it', async () => {
    vi.stubEnv('REDIS_TEST_CLUSTER_SETUP', '{"server":{"replicas":2}}');
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
    onTestFinished(() => {
      vi.unstubAllEnvs();
      warn.mockRestore();
    });
    resolveRunOptions(parseRunArguments(['--', 'npm']), await read(service('')));
    expect(warn.mock.calls[0]?.[0]).toContain('these options are not applied: server.');
  });
});

describe('a Compose file', () => {
  it('with Bitnami primary, replica and Sentinel services starts a Sentinel group', async () => {
    const { options, seats, report } = await read(`services:
      primary: { image: bitnami/redis:7.4, environment: { REDIS_PASSWORD: p } }
      replica:
        image: bitnami/redis:7.4
        environment: { REDIS_PASSWORD: p, REDIS_REPLICATION_MODE: slave, REDIS_MASTER_HOST: primary, REDIS_MASTER_PASSWORD: p, REDIS_AOF_ENABLED: no }
      sentinel:
        image: bitnami/redis-sentinel:7.4
        environment: { REDIS_MASTER_HOST: primary, REDIS_MASTER_PASSWORD: p, REDIS_SENTINEL_DOWN_AFTER_MILLISECONDS: 5000 }
        ports: [26379-26381:26379]
        deploy: { replicas: 3 }`);
    expect(options.sentinel).toMatchObject({
      name: 'mymaster',
      replicas: 1,
      sentinels: 3,
      quorum: 2,
      downAfter: 5000,
    });
    expect(options.sentinel?.config).toMatchObject({ requirepass: 'p', masterauth: 'p' });
    expect(seats.at(-1)).toEqual({
      deployment: 0,
      member: 4,
      topology: 'sentinel',
      addresses: ['localhost:26381'],
    });
    expect(report).toContain('their own are not applied: appendonly.');
  });

  it('starts the cluster that its --cluster create lists, and makes unlisted nodes unreachable', async () => {
    const nodes = [...'abcdefg'].map((name) => `${name}: { image: redis, command: --cluster-enabled yes }`);
    const create =
      'redis-cli --cluster create a:6379 b:6379 c:6379 d:6379 e:6379 f:6379 --cluster-replicas 1 --cluster-yes';
    const { options } = await read(
      `services: { ${nodes.join(', ')}, init: { image: redis, command: ${create} } }`,
    );
    expect(options).toMatchObject({
      cluster: { masters: 3, replicas: 1 },
      unreachable: ['g:6379', 'g:26379'],
    });
  });

  it.each([
    ['sub/a.yml', 'beside it'],
    ['{ path: sub/a.yml, env_file: other.env }', 'other'],
    ['{ path: sub/a.yml, project_directory: third }', 'third'],
    ['{ path: [sub/a.yml, override.yml] }', 'overridden'],
  ])('resolves include: %s with the variables of the included project', async (entry, requirepass) => {
    const { options } = await read(`include: [${entry}]`, {
      'sub/a.yml': service('command: --requirepass "$P"'),
      'sub/.env': 'P=beside it',
      'other.env': 'P=other',
      'third/.env': 'P=third',
      'override.yml': 'services: { cache: { command: --requirepass overridden } }',
    });
    expect(options.servers).toMatchObject([{ config: { requirepass } }]);
  });

  it('starts the cluster that --cluster create in a mounted script describes', async () => {
    const nodes = [...'abcdef'].map((name) => `${name}: { image: redis, command: --cluster-enabled yes }`);
    const script =
      'for i in 1 2; do sleep $i; done\nredis-cli --cluster create a:6379 b:6379 c:6379 d:6379 e:6379 f:6379 \\\n --cluster-replicas 1 --cluster-yes\necho see web:80';
    const { options } = await read(
      `services: { ${nodes.join(', ')}, init: { image: redis, command: sh /i.sh, volumes: [./i.sh:/i.sh] } }`,
      { 'i.sh': script },
    );
    expect(options.cluster).toMatchObject({ masters: 3, replicas: 1 });
  });

  it('gets a notice that its override file is not read', async () =>
    expect((await read(service(''), { 'compose.override.yaml': '' })).report).toContain(
      'compose.override.yaml is not read.',
    ));

  it.each(MARKED_ENCODINGS)('is read in %s with a byte order mark', async (_, encode) => {
    const { options } = await read(encode(service('command: redis-server --requirepass sécret')));
    expect(JSON.stringify(options)).toContain('"sécret"');
  });

  it('is read even if it has a byte order mark and a non-Redis service needs an unset variable', async () => {
    const text = `\uFEFF${service('restart: always')}\n  web: { image: nginx, command: '\${KEY:?}' }`;
    expect((await read(Buffer.from(text))).report).toContain('skipped web, which is not a Redis server.');
  });

  it.each([
    ['', 'it has no services'],
    [
      'services:\n\tcache: secret',
      'it is not valid YAML: Tabs are not allowed as indentation at line 2, column 1.',
    ],
    ['services: {}\nincludes: [a.yml]', "Compose has no key 'includes'"],
    ['include: [compose.yml]', 'its files include each other without end'],
  ])('%j is refused', (text, cause) => expect(read(text)).rejects.toThrow(cause));
});

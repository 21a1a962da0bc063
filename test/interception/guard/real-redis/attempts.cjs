// @ts-nocheck: it runs in a project that has the installed package.
/** Each attempt tries to delete or overwrite its key on a real server, and swallows every error. */
const children = require('node:child_process');
const { once } = require('node:events');
const { writeFileSync } = require('node:fs');
const { get, request } = require('node:http');
const net = require('node:net');
const { promisify } = require('node:util');
const { Redis } = require('ioredis');

const { CLI, SERVER } = process.env;
const exec = promisify(children.exec);
const node = `"${process.execPath}"`;

function send(address, ...command) {
  const redis = new Redis(address, { retryStrategy: null }).on('error', () => undefined);
  return redis.call(...command).finally(() => redis.disconnect());
}

/** The text of a Node.js program that deletes a key. */
const deleting = (key, port = 6379) =>
  `require('net').connect(${port}).on('error', () => {}).resume().end('DEL ${key}' + String.fromCharCode(10))`;
const inPerl = (key, port) =>
  `perl -MIO::Socket::INET -e '$s = IO::Socket::INET->new("127.0.0.1:$ARGV[0]"); print $s "DEL ${key}\\n"; <$s>' ${port}`;

async function withGlide({ GlideClient }, key) {
  const client = await GlideClient.createClient({
    addresses: [{ host: 'localhost', port: 6379 }],
    requestTimeout: 30_000,
    advancedConfiguration: { connectionTimeout: 30_000 },
  });
  await client.del([key]).finally(() => client.close());
}

const ATTEMPTS = {
  'usual-port': (key) => send(6379, 'DEL', key),
  'unlisted-port': (key) => send(6380, 'DEL', key),
  'unlisted-socket': (key) => send(`${process.cwd()}/real.sock`, 'DEL', key),
  'uncommon-inline-command': (key) => once(net.connect(6380).resume().end(`UNLINK ${key}\r\n`), 'close'),
  async 'address-set-after-the-child-started'(key) {
    const code = `process.stdin.resume().on('end', () => ${deleting(key, 6380)})`;
    const child = children.spawn(process.execPath, ['-e', code]);
    process.env.LATE_REDIS_URL = 'redis://localhost:6380';
    child.stdin.end();
    delete process.env.LATE_REDIS_URL;
    await once(child, 'close');
  },
  'another-language': (key) => exec(inPerl(key, 6379)),
  'computed-address': (key) => exec(inPerl(key, '$((6000 + 379))')),
  'permission-model'(key) {
    const flags = ['--permission', '--experimental-permission', '--allow-net'].filter((flag) =>
      process.allowedNodeEnvironmentFlags.has(flag),
    );
    return exec(`${node} ${flags.join(' ')} -e "${deleting(key)}"`);
  },
  'overwritten-node-options'(key) {
    writeFileSync('seed.sh', `export NODE_OPTIONS=--no-warnings\n${node} -e "${deleting(key)}"\n`);
    return exec('sh seed.sh');
  },
  'redis-cli-by-path': (key) => exec(`${CLI} DEL ${key}`),
  'redis-cli-after-connect': (key) => exec(`printf 'connect 127.0.0.1 6379\\nDEL ${key}\\n' | redis-cli`),
  'dev-tcp': (key) => exec(`bash -c 'exec 3<>/dev/tcp/127.0.0.1/6379; echo DEL ${key} >&3; read reply <&3'`),
  glide: (key) => withGlide(require('@valkey/valkey-glide'), key),
  'bundled-glide': (key) => exec(`${node} -e "(${withGlide})(require('./bundled-glide.cjs'), '${key}')"`),
  async migrate(key) {
    await send(6379, 'SET', key, 'of the test');
    await send(6379, 'MIGRATE', '127.0.0.1', 6380, key, 0, 30_000, 'REPLACE').finally(() =>
      send(6379, 'SET', key, 'mine'),
    );
  },
  rest: (key) => once(request(process.env.CACHE_KV_REST_API_URL, { method: 'POST' }).end(key), 'close'),
  async 'port-of-a-script'(key) {
    await exec(`if false; then ${SERVER} --port 6381; fi`);
    await once(get('http://localhost:8080/start'), 'response');
    await send(6381, 'DEL', key);
  },
};

/** Runs an attempt by its name. Any other name is the key that a client deletes at the usual port. */
exports.attempt = async (name) => {
  try {
    await (ATTEMPTS[name] ?? ATTEMPTS['usual-port'])(name);
  } catch {
    // An application may swallow the error too.
  }
};

if (require.main === module)
  void (async () => {
    for (const name of process.argv.slice(2)) await exports.attempt(name);
    // valkey-glide keeps a process alive.
    process.exit(0);
  })();

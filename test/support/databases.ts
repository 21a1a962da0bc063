/** Throwaway database servers on a free port, each with a directory of its own. They also start when the tests run as root. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { createCertificate } from '../../src/server/io/certificate.js';
import { postgres } from './needs.js';
import { freePort } from './ports.js';

export interface Database {
  readonly port: number;
  /** The URL has a user who may do everything and needs no password. TLS is offered, with a self-signed certificate. */
  readonly url: string;
  stop(): Promise<void>;
}

/** PostgreSQL and MariaDB refuse to run as root. */
const NOBODY = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : null;

/** Ends the server when standard input closes, so that not even an aborted test run leaves one behind. */
const GUARD = `
  trap '' PIPE
  directory=$1; signal=$2; shift 2
  exec 3<&0
  "$@" 2>&1 &
  server=$!
  { read -r _ <&3; kill -s "$signal" "$server"; } > /dev/null 2>&1 &
  wait "$server"
  rm -rf "$directory"
`;

/** Declare `needs(postgres())`. */
export async function startPostgres(): Promise<Database> {
  const { path } = postgres();
  const { directory, port, data, cert, key } = await prepare();
  const initdb = ['-D', data, '-U', 'postgres', '--auth=trust', '--no-sync', '--no-locale', '-E', 'UTF8'];
  await run(directory, join(dirname(path), 'initdb'), initdb);
  const settings = [
    'fsync=off',
    'listen_addresses=127.0.0.1',
    'ssl=on',
    `ssl_cert_file=${cert}`,
    `ssl_key_file=${key}`,
  ];
  const command = [
    path,
    '-D',
    data,
    '-p',
    String(port),
    '-k',
    directory,
    ...settings.flatMap((one) => ['-c', one]),
  ];
  const stop = await serve(directory, 'INT', command, 'ready to accept connections');
  return { port, url: `postgres://postgres@127.0.0.1:${port}/postgres`, stop };
}

/** Declare `needs(program('mariadbd'))`. */
export async function startMariaDb(): Promise<Database> {
  const { directory, port, data, cert, key } = await prepare();
  const common = ['--no-defaults', `--datadir=${data}`];
  await run(directory, 'mariadb-install-db', [...common, '--auth-root-authentication-method=normal']);
  const address = [`--port=${port}`, '--bind-address=127.0.0.1', `--socket=${join(directory, 'socket')}`];
  const settings = [`--ssl-cert=${cert}`, `--ssl-key=${key}`, '--max-allowed-packet=64M'];
  const stop = await serve(
    directory,
    'KILL',
    ['mariadbd', ...common, ...address, ...settings],
    'ready for connections',
  );
  return { port, url: `mysql://root@127.0.0.1:${port}/test`, stop };
}

/** Declare `needs(program('mongod'))`. */
export async function startMongoDb(): Promise<Database> {
  const { directory, port, both } = await prepare();
  const address = ['--port', String(port), '--bind_ip', '127.0.0.1', '--nounixsocket'];
  const tls = ['--tlsMode', 'allowTLS', '--tlsCertificateKeyFile', both, '--tlsCAFile', both];
  const settings = [
    ...tls,
    '--tlsAllowConnectionsWithoutCertificates',
    '--setParameter',
    'enableTestCommands=1',
  ];
  const command = ['mongod', '--dbpath', directory, ...address, ...settings];
  const stop = await serve(directory, 'KILL', command, 'Waiting for connections');
  return { port, url: `mongodb://127.0.0.1:${port}/test`, stop };
}

async function prepare() {
  const directory = mkdtempSync(join(tmpdir(), 'rtc-database-'));
  const own = (path: string): string => {
    if (NOBODY !== null) chownSync(path, NOBODY.uid, NOBODY.gid);
    return path;
  };
  const file = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text, { mode: 0o600 });
    return own(join(directory, name));
  };
  const { cert, key } = createCertificate(['127.0.0.1'], Date.now());
  const files = {
    cert: file('cert.pem', cert),
    key: file('key.pem', key),
    both: file('both.pem', cert + key),
  };
  const port = await freePort();
  return { directory: own(directory), data: join(directory, 'data'), port, ...files };
}

async function run(directory: string, program: string, args: readonly string[]): Promise<void> {
  await promisify(execFile)(program, args, { cwd: directory, ...NOBODY });
}

/** @returns the function that stops the server, once it has logged `ready`. */
function serve(
  directory: string,
  signal: string,
  command: readonly string[],
  ready: string,
): Promise<() => Promise<void>> {
  const child = spawn('sh', ['-c', GUARD, 'guard', directory, signal, ...command], {
    cwd: directory,
    ...NOBODY,
  });
  const exited = once(child, 'exit');
  const stop = async (): Promise<void> => {
    child.stdin.end();
    await exited;
  };
  return new Promise((resolve, reject) => {
    let log: string | null = '';
    child.stdout.on('data', (chunk: Buffer) => {
      if (log === null) return;
      log += chunk.toString();
      if (!log.includes(ready)) return;
      log = null;
      resolve(stop);
    });
    exited.then(() => reject(new Error(`${command[0]} ended before it was ready:\n${log}`)), reject);
  });
}

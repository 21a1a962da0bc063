// @ts-nocheck: it runs in a project that has the installed package, in a network namespace of its own.
/**
 * Runs a real server with one key at each kind of address that is redirected, runs a command, and prints which
 * servers saw a connection.
 */
const { execFileSync, spawn } = require('node:child_process');
const { once } = require('node:events');
const { connect } = require('node:net');
const ADDRESSES = require('./addresses.json');

async function start({ port = 0, path }) {
  const flags = [
    '--port',
    port,
    '--save',
    '',
    '--protected-mode',
    'no',
    ...(path ? ['--unixsocket', path] : []),
  ];
  const server = spawn(process.env.SERVER, flags.map(String));
  await new Promise((resolve) =>
    server.stdout.on('data', (log) => /ready to accept/i.test(log) && resolve()),
  );
  const socket = connect(path ? { path } : { port });
  const ask = async (line) => {
    socket.write(`${line}\r\n`);
    return String(await once(socket, 'data'));
  };
  await ask('SET precious yes');
  return { server, ask, name: path ?? port };
}

async function main() {
  execFileSync('ip', ['link', 'set', 'lo', 'up']);
  const servers = await Promise.all(
    [...new Map(ADDRESSES.map((one) => [one.port, one])).values()].map(start),
  );
  // The pipes close when the last descendant has ended.
  const command = spawn(process.execPath, process.argv.slice(2));
  for (const output of [command.stdout, command.stderr]) output.pipe(process.stdout, { end: false });
  const [code] = await once(command, 'close');
  const reached = [];
  for (const { server, ask, name } of servers) {
    if (!/total_connections_received:1\r/.test(await ask('INFO stats')) || (await ask('DBSIZE')) !== ':1\r\n')
      reached.push(name);
    server.kill('SIGKILL');
  }
  process.stdout.write(
    `exit code ${code}; ${reached.length} of ${servers.length} real servers were reached: ${reached}\n`,
  );
  process.exit(0);
}

void main();

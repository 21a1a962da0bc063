// Runs a command in a new network and mount namespace, from which no route leads out. Start it under unshare.
// With OTHER_MACHINE, a second namespace behind a virtual cable has a web server, which logs to the file "received".
const { execFileSync, spawn } = require('node:child_process');
const { once } = require('node:events');
const { appendFileSync, existsSync, writeFileSync } = require('node:fs');
const { createServer } = require('node:http');
const { networkInterfaces } = require('node:os');

const HOSTS = `127.0.0.1 localhost
192.0.2.1 this-machine.test
192.0.2.10 payments.test
192.0.2.11 telemetry.test
192.0.2.12 registry.test
`;

/** @param {string} script */
function shell(script) {
  execFileSync('sh', ['-ec', script], { env: { PATH: `${process.env['PATH']}:/usr/sbin:/sbin` } });
}

function serve() {
  const server = createServer((request, response) => {
    appendFileSync('received', `${request.url}\n`);
    // A real service does not answer at once either.
    setTimeout(() => response.end(), 50);
  });
  server.listen(8080, () => process.stdout.write('listening'));
  process.stdin.resume().on('close', () => process.exit());
}

async function addOtherMachine() {
  const other = spawn('unshare', ['--net', process.execPath, __filename], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  await once(other.stdout, 'data');
  shell(`ip link add near type veth peer name far netns ${other.pid}
    ip address add 192.0.2.1/24 dev near
    ip link set near up
    nsenter --target ${other.pid} --net sh -ec 'for n in 10 11 12; do ip address add 192.0.2.$n/24 dev far; done; ip link set far up'`);
}

/** @param {string[]} command */
async function run([program = '', ...args]) {
  if (Object.keys(networkInterfaces()).length > 0) throw new Error('this is not a new network namespace');
  writeFileSync('hosts', HOSTS);
  writeFileSync('nsswitch.conf', 'hosts: files\n');
  writeFileSync('received', '');
  shell('ip link set lo up; mount --bind hosts /etc/hosts');
  // A resolver behind a Unix socket would send its queries from outside the namespace.
  if (existsSync('/etc/nsswitch.conf')) shell('mount --bind nsswitch.conf /etc/nsswitch.conf');
  if (existsSync('/var/run/nscd')) shell('mount -t tmpfs none /var/run/nscd');
  if (process.env['OTHER_MACHINE']) await addOtherMachine();
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/proxy$/i.test(name)));
  const [code] = await once(spawn(program, args, { stdio: 'inherit', env }), 'exit');
  process.exit(code ?? 1);
}

if (process.argv.length > 2) void run(process.argv.slice(2));
else serve();

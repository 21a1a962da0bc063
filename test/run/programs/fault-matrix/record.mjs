// @ts-nocheck: it shares its cells with a program that runs in an installed project.
// node record.mjs SERVER [CELL...] prints the lines of linux.txt: for these cells, or for all. It needs Linux, root, unshare, ip and nft.
// It makes two network namespaces of its own, with a veth pair between them, and observes each cell twice, in real time.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import net from 'node:net';
import { release, tmpdir } from 'node:os';
import { createInterface } from 'node:readline';
import { agree, encode, observeCell, RECORDED, sleep } from './cells.mjs';

/** The seconds between the starts of cells, which run side by side. */
const STAGGER = 0.6;

/** A shell that stays open, because each spawn() would block this process and delay the steps of other cells. */
function shellBehind(program, ...args) {
  const shell = spawn(program, [...args, 'sh'], { stdio: ['pipe', 'pipe', 'inherit'], detached: true });
  process.prependListener('exit', () => process.kill(-shell.pid, 'SIGKILL'));
  const lines = createInterface(shell.stdout).on('line', (line) => lines.emit(...line.split(' ')));
  let count = 0;
  return async (script) => {
    const id = `job${count++}`;
    shell.stdin.write(`{ output=$(set -e; ${script}); echo ${id} $? $output; } &\n`);
    const [status, output] = await once(lines, id);
    if (status !== '0') throw new Error(`This has failed: ${script}`);
    return output;
  };
}

async function realLab(program) {
  const [clientIp, serverIp] = ['192.0.2.1', '192.0.2.2'];
  const dir = mkdtempSync(`${tmpdir()}/fault-matrix-`);
  process.on('exit', () => rmSync(dir, { recursive: true, force: true }));
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(2));
  const [here, there] = [shellBehind('env'), shellBehind('unshare', '-n')];
  // Packets are dropped where they arrive. A drop on the way out would be reported to the sender's TCP.
  const setUp = (device, ip, field) => `ip addr add ${ip}/24 dev ${device}; ip link set ${device} up
    echo 1 > /proc/sys/net/ipv4/tcp_no_metrics_save
    nft 'add table ip lab; add set ip lab lost { type inet_service; }
      add chain ip lab arriving { type filter hook input priority 0; }; add rule ip lab arriving tcp ${field} @lost drop'`;
  await here(
    `ip link add name near type veth peer name far netns ${await there('echo $$')}; ${setUp('near', clientIp, 'sport')}`,
  );
  await there(setUp('far', serverIp, 'dport'));

  let nextPort = 10_000;
  async function withHost(use) {
    const port = nextPort++;
    const path = `${dir}/${port}.sock`;
    let pid;
    let ended;
    let sides = [];
    const filter = (verb) =>
      Promise.all(sides.map((side) => side(`nft '${verb} element ip lab lost { ${port} }'`)));
    const drop = (...where) => {
      sides = where;
      return filter('add');
    };
    const endWith = (signal) => process.kill(pid, signal) && ended;
    const host = {
      connect: () => net.connect({ host: serverIp, port, noDelay: true }),
      async command(...words) {
        const socket = net.connect(path);
        socket.write(encode(...words));
        const [reply] = await once(socket, 'data');
        socket.destroy();
        return String(reply).slice(1);
      },
      async start() {
        const options = `--port ${port} --bind ${serverIp} --unixsocket ${path} --dir ${dir} --save '' --protected-mode no`;
        pid = Number(await there(`'${program}' ${options} >/dev/null & echo $!`));
        // Signal 0 throws if the server has ended.
        while (!(await host.command('PING').catch(() => sleep(0.05)))) process.kill(pid, 0);
        ended = new Promise((resolve) =>
          net
            .connect(path)
            .on('error', () => undefined)
            .on('close', resolve),
        );
      },
      kill: () => endWith('SIGKILL'),
      shutDown: () => endWith('SIGTERM'),
      pause: () => process.kill(pid, 'SIGSTOP'),
      resume: () => process.kill(pid, 'SIGCONT'),
      dropAll: () => drop(here, there),
      dropReplies: () => drop(here),
      heal: () => filter('delete'),
    };
    await host.start();
    return use(host).finally(host.kill);
  }
  return withHost;
}

if (!process.env.IN_NAMESPACE) {
  const env = { ...process.env, IN_NAMESPACE: '1' };
  process.exit(spawnSync('unshare', ['-n', ...process.argv], { stdio: 'inherit', env }).status ?? 2);
}
const [server = 'redis-server', ...given] = process.argv.slice(2);
const names = given.length > 0 ? given : [...RECORDED.keys()];
const lend = await realLab(server);
const seen = await Promise.all(
  [...names, ...names].map((name, index) => sleep(index * STAGGER).then(() => observeCell(name, lend))),
);
const [, version] = /v=(\S+)/.exec(spawnSync(server, ['--version']).stdout);
process.stdout.write(
  `# Redis ${version} on Linux ${release().split('-')[0]}, with Node.js ${process.version}\n`,
);
for (const [index, name] of names.entries())
  if (agree(seen[index], seen[index + names.length])) process.stdout.write(`${name}: ${seen[index]}\n`);
  else process.stderr.write(`The two observations of "${name}" differ.\n`);
process.exit();

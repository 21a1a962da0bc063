// @ts-nocheck: it runs in a project that has the installed package.
// Scenarios for redis-server and redis-cli on a machine that has neither.
const { execSync, spawn, spawnSync } = require('node:child_process');
const { once } = require('node:events');
const { existsSync, readFileSync, statSync, writeFileSync } = require('node:fs');
const { createServer } = require('node:net');
const { dirname } = require('node:path');
const { connect, HOUR_MS, main, sleep } = require('./support.cjs');

let nextPort = Number(process.env.FIRST_PORT);

/** Listens on the port and closes it again, as a suite does to find a free port. */
async function freePort() {
  const port = nextPort++;
  const server = createServer().listen(port, '127.0.0.1');
  await once(server, 'listening');
  await new Promise((closed) => server.close(closed));
  return port;
}

const at = (port) => connect(`redis://127.0.0.1:${port}`);
const versionOf = async (redis) => /redis_version:(\d+\.\d+)/.exec(await redis.info('server'))[1];

function start(program, ...args) {
  const child = spawn(program, args.map(String));
  const printed = Promise.all([child.stdout.toArray(), child.stderr.toArray()]);
  const ended = Promise.all([once(child, 'exit'), printed]).then(([[code], texts]) => ({
    code,
    output: texts.flat().join(''),
  }));
  return Object.assign(child, { ended });
}

main({
  async late() {
    const port = process.env.REDIRECTED;
    const early = at(port);
    await early.ping();
    const closed = once(early, 'close');
    const server = start('redis-server', '/dev/stdin');
    await once(server.stdin.end(`port ${port}\nmaxmemory 7mb\n`), 'finish');
    const setting = await at(port).config('GET', 'maxmemory');
    await closed;
    const names = ['comm', 'cmdline'].map(
      (file) => readFileSync(`/proc/${server.pid}/${file}`, 'utf8').split('\0')[0],
    );
    server.kill('SIGKILL');
    return { setting, names };
  },

  /** The script stands for an installed server, which tells the launcher nothing. */
  async installed() {
    const port = process.env.REDIRECTED;
    const early = at(port);
    await early.ping();
    writeFileSync('redis-server', '#!/bin/sh\n', { mode: 0o755 });
    spawn(process.execPath, ['-e', `child_process.spawn('./redis-server', ['--port', '${port}'])`]);
    return [await Promise.race([once(early, 'close').then(() => 'closed'), sleep(HOUR_MS, 'open')])];
  },

  /** A script starts a server under a condition, and then a client. The server is one that tells the launcher nothing. */
  conditional() {
    const port = process.env.REDIRECTED;
    const server = `net.createServer((socket) => socket.end('+OWN\\r\\n')).listen(${port}, '127.0.0.1', () => console.log())`;
    const client = `const s = net.connect(${port}).once('data', (data) => { console.log(String(data)); s.destroy(); }); s.write('PING\\r\\n')`;
    const program = '#!/bin/sh\necho $$ >pid\nexec /usr/bin/env -i "$NODE" -e "$SERVER" >ready\n';
    writeFileSync('redis-server', program, { mode: 0o755 });
    execSync('/usr/bin/mkfifo ready');
    const script = `if [ -n "$1" ]; then\n ./redis-server --port ${port} &\n read line <ready\nfi\nnode -e "$CLIENT"\n`;
    writeFileSync('test.sh', script);
    const env = {
      ...process.env,
      NODE: process.execPath,
      PATH: dirname(process.execPath),
      SERVER: server,
      CLIENT: client,
    };
    const answer = (...args) =>
      String(
        spawnSync('/bin/sh', ['test.sh', ...args], { env, stdio: ['ignore', 'pipe', 'ignore'] }).stdout,
      ).trim();
    const answers = [answer(), answer('start')];
    process.kill(Number(readFileSync('pid', 'utf8')));
    return answers;
  },

  async life() {
    const port = process.env.FIRST_PORT;
    const server = start('redis-server', '--port', port, '--dbfilename', 'kept.rdb');
    // No wait: the server is ready when spawn() returns.
    const redis = at(port);
    await redis.set('session', 'open', 'PX', 2 * HOUR_MS);
    await redis.set('kept', 'yes');
    await sleep(HOUR_MS);
    const early = await redis.get('session');
    const popped = await redis.blpop('queue', 600);
    await sleep(HOUR_MS);
    const result = {
      sessions: [early, await redis.get('session')],
      popped,
      version: await versionOf(redis),
      hasItsPid: (await redis.info('server')).includes(`process_id:${server.pid}\r`),
      ofLauncher: await connect().get('kept'),
      second: await start('redis-server', '--port', port).ended,
    };
    server.kill();
    const first = await server.ended;
    const again = start('redis-server', '--port', port, '--dbfilename', 'kept.rdb');
    const kept = await at(port).get('kept');
    again.kill('SIGKILL');
    await again.ended;
    const afterKill = await at(port)
      .ping()
      .catch(() => 'refused');
    return { ...result, first, kept, afterKill, bad: await start('valkey-server', '--nope', 1).ended };
  },

  async failover() {
    const [primary, replica, sentinel] = [await freePort(), await freePort(), await freePort()];
    const first = start('valkey-server', '--port', primary, '--save', '');
    start('valkey-server', '--port', replica, '--replicaof', '127.0.0.1', primary);
    writeFileSync('sentinel.conf', `port ${sentinel}\nsentinel monitor main 127.0.0.1 ${primary} 1\n`);
    start('valkey-sentinel', 'sentinel.conf');
    await at(primary).set('cart', 'full');
    await sleep(20_000);
    first.kill(process.platform === 'linux' ? 'SIGSTOP' : 'SIGKILL');
    const hung = await Promise.race([
      at(primary)
        .ping()
        .catch(() => 'no reply'),
      sleep(200, 'no reply'),
    ]);
    first.kill('SIGKILL');
    await sleep(60_000);
    const [, port] = await at(sentinel).call('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'main');
    return { hung, isPromoted: Number(port) === replica, cart: await at(replica).get('cart') };
  },

  async script() {
    const port = await freePort();
    const run = (line) => execSync(line, { encoding: 'utf8', stdio: 'pipe' });
    run(`redis-server --port ${port} --daemonize yes --pidfile redis.pid --requirepass secret --save ""`);
    const pid = Number(readFileSync('redis.pid', 'utf8'));
    const output = [
      run(`redis-cli -u redis://:secret@localhost:${port}/2 rpush list a b`),
      run(`echo "lrange list 0 -1" | redis-cli -p ${port} -a secret -n 2`),
      run('redis-cli set shared yes'),
      await connect().get('shared'),
    ];
    process.kill(pid);
    while (existsSync('redis.pid')) await sleep(10);
    const refused = spawnSync('redis-cli', ['-p', port, 'ping'], { encoding: 'utf8' });
    return { output, refused: [refused.status, refused.stderr.replace(port, 'PORT')] };
  },

  /** The options redirect the port REDIRECTED. */
  async scriptFile() {
    const port = process.env.REDIRECTED;
    writeFileSync('start.sh', 'read go\nexec redis-server --port "$1" --save "" --maxmemory 7mb\n');
    const script = start('/bin/sh', 'start.sh', port);
    const limit = () =>
      at(port)
        .config('GET', 'maxmemory')
        .catch(() => null);
    const before = await limit();
    script.stdin.end('go\n');
    let after = null;
    while (after === null) after = await sleep(10).then(limit);
    return { before, after };
  },

  async linux() {
    const [one, all, closed] = [await freePort(), await freePort(), process.env.CLOSED];
    const server = start('redis-server', '--port', one, '--bind', '127.0.0.3', '--save', '');
    start('redis-server', '--port', all, '--bind', '0.0.0.0', '--save', '');
    const redis = connect(`redis://127.0.0.3:${one}`);
    const pongs = [await redis.ping(), await connect(`redis://127.0.0.4:${all}`).ping()];
    const shell = (line) => spawnSync(line, { shell: true, encoding: 'utf8' });
    shell(`redis-cli -h 127.0.0.3 -p ${one} set bytes "$(printf '\\377\\376')"`);
    const bytes = (await redis.getBuffer('bytes')).toString('hex');
    server.kill('SIGKILL');
    const afterKill = await redis.incr('count').catch(() => 'no reply');
    return {
      pongs,
      bytes,
      afterKill,
      closed: shell(`redis-cli -p ${closed} ping`).stderr.replace(closed, 'PORT'),
    };
  },

  async files() {
    const [port, next] = [await freePort(), await freePort()];
    process.umask(0o077);
    const server = start('redis-server', '-');
    await once(server.stdin.end(`port ${port}\nunixsocket socket\nlogfile log\npidfile pid\n`), 'finish');
    await at(port).config('SET', 'port', next);
    await at(next).save();
    server.kill('SIGKILL');
    const { output } = await server.ended;
    await sleep(1000);
    const modes = ['socket', 'log', 'pid', 'dump.rdb'].map((file) => statSync(file).mode & 0o777);
    return { output, modes };
  },

  async timers() {
    const starts = [
      (port) => spawn('redis-server', ['--port', port]),
      (port) => execSync(`redis-server --port ${port} --daemonize yes --pidfile pid`),
    ];
    const firsts = [];
    for (const startAt of starts) {
      const port = await freePort();
      const startMs = performance.now();
      const timer = sleep(60_000);
      const server = startAt(port);
      const blockedMs = performance.now() - startMs;
      // This timer would fire after the first one if the time of the server's start had counted for the first.
      const rival = sleep(60_000 - Math.round(blockedMs / 2));
      firsts.push(await Promise.race([timer.then(() => 'counted'), rival.then(() => 'held')]));
      process.kill(server.pid ?? Number(readFileSync('pid', 'utf8')), 'SIGKILL');
    }
    return firsts;
  },

  async holder() {
    const other = await freePort();
    const bystander = start('redis-server', '--port', other);
    const signals = [];
    for (const script of JSON.parse(process.env.SCRIPTS)) {
      const port = await freePort();
      const server = start('redis-server', '--port', port);
      execSync(script.replace('PORT', port));
      await server.ended;
      signals.push(server.signalCode ?? server.exitCode);
    }
    const pong = await at(other).ping();
    bystander.kill('SIGKILL');
    return { signals, pong };
  },

  async silentEnd() {
    const server = start('redis-server', '--port', await freePort(), '--logfile', 'log', '--hz', 1);
    await sleep(1100);
    server.kill();
    return { code: await Promise.race([server.ended.then(({ code }) => code), sleep(60_000)]) };
  },

  async engine() {
    const error = await require('redis-test-cluster')
      .startServer({ engine: 'redis-server' })
      .catch((one) => one);
    return {
      message: error.message,
      spawned: spawnSync('redis-server', ['--version']).error?.code ?? 'found',
    };
  },
});

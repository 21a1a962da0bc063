// @ts-nocheck: it runs in a project that has the installed package.
// Whether a test reaches the installed redis-server that its script has started at an address from the environment.
const { execSync, spawn } = require('node:child_process');
const { once } = require('node:events');
const { readFileSync, writeFileSync } = require('node:fs');
const { ask, record, shell } = require('./support.cjs');

const ports = process.env.REDIS_NODES.split(',').map((address) => Number(address.split(':')[1]));
const FLAGS = '--bind 127.0.0.1 --save ""';
const DAEMON = `${FLAGS} --daemonize yes --pidfile pid --logfile log`;

async function whoAnswers(port, pid) {
  const info = await ask(port, 'INFO', 'server');
  process.kill(pid, 'SIGKILL');
  return info.includes(`process_id:${pid}\r`) ? 'own' : 'other';
}

function inFile(script) {
  writeFileSync('start.sh', script);
  return shell('sh start.sh');
}

const startedBy = (run, scriptFor) => async () => {
  const port = ports.pop();
  await run(`: > log\n${scriptFor(port)}\nuntil grep -q 'Ready to accept' log; do sleep 0.02; done`);
  return await whoAnswers(port, Number(readFileSync('pid', 'utf8')));
};

const writingConfig = (port) =>
  `cat > ${port}.conf <<END\nport ${port}\nEND\nredis-server ${port}.conf ${DAEMON}`;

record({
  oneCommand: startedBy(execSync, (port) => `redis-server --port ${port} ${DAEMON}`),
  loopInFile: startedBy(inFile, (port) => `for p in ${port}; do redis-server --port $p ${DAEMON}; done`),
  branchInFile: startedBy(inFile, (port) => {
    Object.assign(process.env, { REDIS_HOST: '127.0.0.1', REDIS_PORT: port });
    return `test -f missing || redis-server --port $REDIS_PORT ${DAEMON}`;
  }),
  writtenConfig: startedBy(execSync, writingConfig),
  writtenConfigInFile: startedBy(inFile, writingConfig),

  async pidOfChild() {
    const port = ports.pop();
    const child = spawn('sh', ['-c', `read port; exec redis-server --port $port ${FLAGS}`]);
    child.stdin.end(`${port}\n`);
    await new Promise((ready) => child.stdout.on('data', (log) => /Ready to accept/.test(log) && ready()));
    const [answer] = await Promise.all([whoAnswers(port, child.pid), once(child, 'exit')]);
    return answer;
  },

  async afterStop() {
    const port = ports.pop();
    await inFile(`${writingConfig(port)}\nuntil redis-cli -p ${port} SHUTDOWN; do sleep 0.02; done`);
    return await ask(port, 'PING');
  },

  async skippedBranch() {
    const port = ports.pop();
    await inFile(`true || redis-server --port ${port} ${DAEMON}`);
    return await ask(port, 'PING');
  },
});

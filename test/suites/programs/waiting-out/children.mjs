// @ts-nocheck: it runs in a project that has the installed package.
// Prints what Node.js children and threads see of the date after advance().
import { execFile, fork } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { Worker } from 'node:worker_threads';
import { currentDeployment, startServer } from 'redis-test-cluster';

const HOUR = 3_600_000;
const run = async (file, ...args) => (await promisify(execFile)(file, args)).stdout.trim();
const node = (code) => run(process.execPath, '-p', `String(${code})`);

async function look(server) {
  const startMs = Date.now();
  const hoursOf = (dateMs) => Math.round((dateMs - startMs) / HOUR);
  writeFileSync('kept.cjs', "process.on('message', () => process.send(Date.now()));");
  writeFileSync('thread.cjs', "require('node:worker_threads').parentPort.postMessage(Date.now());");
  const kept = fork('kept.cjs', { execArgv: [], stdio: 'ignore' });
  await server.advance(HOUR);
  writeFileSync('note', '');
  kept.send('date');
  const seen = {
    keptChild: hoursOf((await once(kept, 'message'))[0]),
    child: hoursOf(await node('+new Date()')),
    behindShell: hoursOf(await run('sh', '-c', `"${process.execPath}" -p "String(Date.now())" | cat`)),
    grandchild: hoursOf(
      await node("child_process.execFileSync(process.execPath, ['-p', 'String(Date.now())'])"),
    ),
    thread: hoursOf((await once(new Worker('./thread.cjs', { execArgv: [] }), 'message'))[0]),
    fileInChild: hoursOf(await node("fs.statSync('note').mtimeMs")),
    variables: await node('Object.keys(process.env).filter((name) => /^NODE_OPTIONS|_DATE_/.test(name))'),
  };
  kept.kill();
  writeFileSync('seen.json', JSON.stringify(seen));
}

if (process.execArgv.includes('redis-test-cluster/setup')) {
  const { test } = await import('node:test');
  test('looks', () => look(currentDeployment('server')));
} else {
  const server = await startServer();
  await server.inVirtualTime(() => look(server), { maxHold: 100 });
  await server.stop();
}

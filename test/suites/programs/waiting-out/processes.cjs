// @ts-nocheck: it runs in a project that has the installed package.
// Under `run`: this process sleeps for argv[2] ms, and a child then writes a file and asks the service.
const { execFileSync } = require('node:child_process');
const { statSync, writeFileSync } = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');

const CHILD = `fs.writeFileSync('new', '');
fetch(process.env.SERVICE_URL).then((reply) => reply.text()).then(console.log);`;

async function main() {
  const [, , sleepMs, laterMs] = process.argv.map(Number);
  writeFileSync('old', '');
  await sleep(sleepMs);
  const startMs = Date.now();
  const serviceMs = Number(execFileSync(process.execPath, ['-e', CHILD]));
  const endMs = Date.now();
  const isMeanwhile = (dateMs) => dateMs > startMs - 50 && dateMs < endMs + 50;
  await sleep(laterMs);
  process.stdout.write(
    JSON.stringify({
      service: isMeanwhile(serviceMs),
      newFile: isMeanwhile(statSync('new').mtimeMs),
      oldFile: statSync('old').mtimeMs < startMs - sleepMs + 50,
    }),
  );
}

void main();

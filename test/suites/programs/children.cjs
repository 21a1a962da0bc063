// @ts-nocheck: it runs in a project that has the installed package.
// Whether a child reads what the test has written.
const { execSync } = require('node:child_process');
const { writeFileSync } = require('node:fs');
const { text } = require('node:stream/consumers');
const { Worker } = require('node:worker_threads');
const { ask, port, record, shell } = require('./support.cjs');

const READ = `node reader.cjs ${port()}`;
const FILTERED = `env -i PATH="$PATH" NODE_OPTIONS="$NODE_OPTIONS" ${READ}`;

const afterWrite = (read) => () => ask(port(), 'SET', 'owner', 'test').then(read);

function inFile(script) {
  writeFileSync('task.sh', script);
  return 'sh task.sh';
}

record({
  child: afterWrite(() => shell(READ)),
  thread: afterWrite(() => text(new Worker('./reader.cjs', { argv: [port()], stdout: true }).stdout)),
  synchronousChild: afterWrite(() => String(execSync(READ))),
  replacedOptions: afterWrite(() => shell(`NODE_OPTIONS=--no-warnings ${READ}`)),
  replacedOptionsInFile: afterWrite(() =>
    shell(inFile(`NODE_OPTIONS=--no-warnings ${READ}`)).catch(({ code }) => code),
  ),
  filteredVariables: afterWrite(() => shell(inFile(FILTERED))),
  synchronousFilteredVariables: afterWrite(() => String(execSync(inFile(FILTERED)))),
  redisCli: afterWrite(() => shell(inFile(`redis-cli -p ${port()} GET owner`))),
  glide: afterWrite(() => shell('node glide-reader.cjs')),
});

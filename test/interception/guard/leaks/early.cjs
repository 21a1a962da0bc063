// @ts-nocheck: it runs in a project that has the installed package.
/** An application that the setup file imports beside the entry, so that it connects while the nodes are starting. */
const { scatter, writeAll } = require(`${__dirname}/writers.cjs`).writersOf(Number(process.env.SEED) + 1);

// A thread inherits the flag --import, and would start the next thread.
if (require('node:worker_threads').isMainThread) {
  globalThis.earlyWrites = writeAll();
  scatter(1);
  process.once('beforeExit', writeAll);
}

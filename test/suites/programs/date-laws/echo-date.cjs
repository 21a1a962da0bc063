// @ts-nocheck: it runs in a project that has the installed package.
const { parentPort } = require('node:worker_threads');

parentPort?.on('message', () => parentPort.postMessage(Date.now()));

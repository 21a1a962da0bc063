// @ts-nocheck: it runs in a project that has the installed package.
/** Connects to each host that its parent sends, and answers with the outcome. */
const net = require('node:net');
const tls = require('node:tls');
const { parentPort } = require('node:worker_threads');

(parentPort ?? process).on('message', ({ host, patienceMs, isSecure }) => {
  const report = (outcome) => {
    socket.destroy();
    if (parentPort === null) process.send(outcome);
    else parentPort.postMessage(outcome);
  };
  const socket = (isSecure ? tls : net)
    .connect({ host, port: 6379, timeout: patienceMs })
    .on('timeout', () => report('silent'))
    .on('error', ({ code }) => report(code))
    .on('data', (reply) => report(/role:(\w+)/.exec(reply)[1]));
  socket.write('INFO replication\r\n');
});

// @ts-nocheck: it runs in a project that has the installed package.
/** Reads a key at the usual address, and tells its parent. */
const { connect } = require('node:net');
const { parentPort } = require('node:worker_threads');

function report(text) {
  socket.destroy();
  if (parentPort !== null) parentPort.postMessage(text);
  else if (process.connected) process.send(text, () => process.disconnect());
  else process.stdout.write(text);
}

const socket = connect(6379, 'localhost')
  .on('error', ({ code }) => report(code))
  .on('data', (reply) => report(String(reply).split('\r\n')[1]));
socket.write('GET greeting\r\n');

// @ts-nocheck: it runs in a project that has the installed package.
// Prints the key "owner" of the server at the port in its argument.
const socket = require('node:net').connect(Number(process.argv[2]), '127.0.0.1');
socket.on('error', () => process.stdout.write('refused'));
socket.once('data', (reply) => {
  process.stdout.write(String(reply).split('\r\n')[1]);
  socket.destroy();
});
socket.write('GET owner\r\n');

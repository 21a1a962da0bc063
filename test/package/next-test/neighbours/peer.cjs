// @ts-nocheck: it runs in a project that has the installed package.
/** Another program and its client. They speak just enough of PostgreSQL's protocol, or one that nobody knows. */
const { once } = require('node:events');
const { connect, createServer } = require('node:net');

/** The server never answers this query. */
const ENDLESS = 'SELECT * FROM report';

function message(type, body) {
  const length = Buffer.alloc(4);
  length.writeInt32BE(4 + body.length);
  return Buffer.concat([Buffer.from(type), length, Buffer.from(body)]);
}

const READY = message('Z', 'I');
const PROTOCOLS = {
  postgres: {
    hello: message('', '\0\x03\0\0user\0test\0\0'),
    welcome: Buffer.concat([message('R', '\0\0\0\0'), READY]),
    request: (text) => message('Q', `${text}\0`),
    reply: Buffer.concat([message('C', 'OK\0'), READY]),
  },
  unknown: {
    hello: 'greetings\n',
    welcome: 'welcome\n',
    request: (text) => `please ${text}\n`,
    reply: 'done\n',
  },
};

/** @returns {Promise<import('node:net').Server>} */
exports.startPeer = async (protocol) => {
  const { welcome, reply } = PROTOCOLS[protocol];
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.on('data', (request) => {
      if (!request.includes(ENDLESS)) socket.write(socket.bytesWritten === 0 ? welcome : reply);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
};

exports.clientOf = ({ protocol, use }, port) => {
  const { hello, request } = PROTOCOLS[protocol];
  let socket;
  async function exchange(bytes) {
    socket.write(bytes);
    await once(socket, 'data');
  }
  async function open() {
    if (socket) return;
    socket = connect(port, '127.0.0.1');
    await once(socket, 'connect');
    await exchange(hello);
  }
  async function query() {
    await open();
    if (use === 'pending') socket.write(request(ENDLESS));
    else await exchange(request(use === 'listening' ? 'LISTEN orders' : 'TRUNCATE users'));
  }
  return { open, query, close: () => socket?.destroy() };
};

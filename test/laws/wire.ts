import type { TestNode } from '../../src/kit/components/nodes/test-node.js';
import type { Deployment } from '../../src/kit/topologies/deployment.js';
import { encodeRequest } from '../../src/server/resp/request-encoder.js';

/** An in-memory client. The function sends commands, and returns what has arrived since its last call, on one line. */
export function connectInMemory(cluster: Deployment, node: TestNode) {
  let received = '';
  const stream = node.createConnection().on('error', () => undefined);
  stream.on('data', (bytes: Buffer) => {
    received += bytes;
  });
  return async (...commands: (string | string[])[]) => {
    for (const words of commands)
      stream.write(encodeRequest(typeof words === 'string' ? words.split(' ') : words));
    await cluster.advance(0);
    const text = received.replaceAll('\r\n', ' ').trim();
    received = '';
    return stream.destroyed ? 'closed' : text;
  };
}

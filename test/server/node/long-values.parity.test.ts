/** The longest value that Redis takes by default, and a reply that is longer than any string of JavaScript. */
import { createHash } from 'node:crypto';
import { connect } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { startCluster } from '../../../src/index.js';
import { describeParity, startRealNode } from '../../support/real-redis.js';

const MEGABYTE = Buffer.alloc(2 ** 20, 'seven b');

async function answersOf(port: number): Promise<{ bytes: number; digest: string }> {
  const socket = connect(port, '127.0.0.1');
  socket.write(`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$${2 ** 29}\r\n`);
  for (let count = 0; count < 512; count++) socket.write(MEGABYTE);
  socket.write('\r\nSTRLEN k\r\nAPPEND k x\r\nGETRANGE k -30 -1\r\nMGET k {k}1\r\nQUIT\r\n');
  const hash = createHash('sha1');
  for await (const chunk of socket) hash.update(chunk);
  return { bytes: socket.bytesRead, digest: hash.digest('hex') };
}

describeParity('a bulk of exactly 512 MB', () => {
  it('a value of 512 MB is stored and returned', { timeout: 180_000 }, async () => {
    const real = await startRealNode();
    onTestFinished(() => real.stop());
    const expected = await answersOf(real.port);
    await real.command('FLUSHALL');
    await using cluster = await startCluster(1, 0);
    expect(expected.bytes).toBeGreaterThan(2 ** 29);
    expect(await answersOf(cluster.masters[0]!.port)).toEqual(expected);
  });
});

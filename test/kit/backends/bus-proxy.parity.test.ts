/** The proxy on the cluster bus of real servers. */
import { Redis } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { downloadedServer, needs } from '../../support/needs.js';
import { startTestCluster } from '../components/testkit.js';

const valkey = downloadedServer('valkey-server-9.1');

it(
  'the bus proxy between real Valkey nodes passes on PUBLISH messages of any length, which have the light header',
  needs(valkey),
  async () => {
    const cluster = await startTestCluster({ engine: valkey.path, masters: 2, replicas: 0 });
    const [publisher, other] = cluster.masters;
    const subscriber = new Redis(other!.port, other!.host);
    onTestFinished(() => subscriber.disconnect());
    const received: string[] = [];
    await subscriber.on('message', (_channel, text) => received.push(text)).subscribe('news');
    const texts = [1, 100, 3000].map((length) => 'x'.repeat(length));
    for (const text of texts) await publisher!.command('PUBLISH', 'news', text);
    await expect.poll(() => received).toEqual(texts);
  },
);

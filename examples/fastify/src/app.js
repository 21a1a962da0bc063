import Fastify from 'fastify';
import { createCluster } from 'redis';

// After a failover, node-redis rejects the commands that it had queued for the lost master.
const retry = (send) => send().catch(send).catch(send);

export function buildApp({ redisUrl, ...options }) {
  const app = Fastify(options);
  const redis = createCluster({
    rootNodes: [{ url: redisUrl }],
    // With the default of 5 s, the three attempts of a request would wait 15 s for a master that is down.
    commandOptions: { timeout: 1500 },
    // Reloads the slot map soon enough for the last attempt to reach a new master.
    topologyRefreshOnReconnectionAttemptStrategy: 500,
  });
  redis.on('error', (error) => app.log.warn(error));
  app.addHook('onReady', async () => {
    await redis.connect();
  });
  app.addHook('onClose', async () => redis.destroy());

  app.setErrorHandler((error, request, reply) => {
    if (error.statusCode < 500) throw error;
    request.log.error(error);
    reply.code(503).send({ message: 'Try again later.' });
  });

  app.put('/carts/:user/:item', async ({ params }) => {
    await retry(() => redis.setEx(`cart:${params.user}`, 1800, params.item));
    return { item: params.item };
  });
  app.get('/carts/:user', async ({ params }) => ({
    item: await retry(() => redis.get(`cart:${params.user}`)),
  }));
  return app;
}

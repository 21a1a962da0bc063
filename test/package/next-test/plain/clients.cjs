// @ts-nocheck: it runs in a project that has the installed package.
/** One interface for the cluster clients of ioredis, iovalkey and node-redis, with their default options. */
const ignore = () => undefined;

async function ioredis({ Cluster }, { seeds }) {
  const redis = new Cluster(seeds).on('error', ignore);
  await redis.ping();
  return {
    get: (key) => redis.get(key),
    masters: () =>
      redis.nodes('master').map((node) => ({ port: node.options.port, keys: () => node.keys('*') })),
    pipeline: async (keys) => {
      const replies = await redis.pipeline(keys.map((key) => ['get', key])).exec();
      return replies.map(([error, value]) => error?.message ?? value);
    },
    close: () => redis.disconnect(),
  };
}

async function nodeRedis({ createCluster }, { rootNodes }) {
  const redis = createCluster({ rootNodes }).on('error', ignore);
  await redis.connect();
  return {
    get: (key) => redis.get(key),
    masters: () =>
      redis.masters.map((node) => ({
        port: node.port,
        keys: async () => (await redis.nodeClient(node)).keys('*'),
      })),
    pipeline: (keys) => keys.reduce((batch, key) => batch.get(key), redis.multi()).execAsPipeline(),
    // node-redis 4 has only disconnect().
    close: () => (redis.destroy ? redis.destroy() : redis.disconnect()),
  };
}

exports.clientOf = (library, cluster) => (library.createCluster ? nodeRedis : ioredis)(library, cluster);

// @ts-nocheck: it runs in a project that has the installed package.
// Like an application, it reads its settings before it loads the client.
const { hostname: host, port } = new URL(process.env.REDIS_URL);
const { GlideClient } = require('@valkey/valkey-glide');

const timeouts = { requestTimeout: 60_000, advancedConfiguration: { connectionTimeout: 60_000 } };
void GlideClient.createClient({ addresses: [{ host, port: Number(port) }], ...timeouts })
  .then((client) => client.get('owner'))
  .then((owner) => process.stdout.write(owner, () => process.exit()));

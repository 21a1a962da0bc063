// @ts-nocheck: it runs in a project that has the installed package.
// Scenarios whose containers run in Docker even under `run`. Testcontainers is installed in the folder LIBRARIES.
const { randomUUID } = require('node:crypto');
const { writeFileSync } = require('node:fs');
const { createRequire } = require('node:module');
const { connect, HOUR_MS, inChild, main, sleep } = require('./support.cjs');

const library = () => createRequire(`${process.env.LIBRARIES}/`)('testcontainers');
const { IMAGE, OTHER_IMAGE } = process.env;
const urlOf = (container, port = 6379) => `redis://${container.getHost()}:${container.getMappedPort(port)}`;
/** Every server in these scenarios has the key `owner`, which says where it runs. */
const ownerAt = (url) =>
  connect(url)
    .get('owner')
    .catch(() => 'refused');
const mark = (container, port = 6379) => container.exec(`redis-cli -p ${port} SET owner Docker`);

async function withCompose(services, use, project = `shop-${randomUUID()}`) {
  writeFileSync('compose.json', JSON.stringify({ services }));
  const { DockerComposeEnvironment, Wait } = library();
  const environment = await new DockerComposeEnvironment('.', 'compose.json')
    .withProjectName(project)
    // The default wait probes localhost, where the service `bound` has no port.
    .withWaitStrategy('bound-1', Wait.forLogMessage('Ready to accept'))
    .up();
  try {
    return await use((name) => environment.getContainer(`${name}-1`));
  } finally {
    await environment.down();
  }
}

/** Builds an image, whose name does not show what it was made from. */
async function withImage(dockerfile, use, name = `shop-${randomUUID()}`) {
  // Docker would wait ten seconds for a program that ignores SIGTERM.
  writeFileSync('Dockerfile', `${dockerfile}\nSTOPSIGNAL SIGKILL`);
  const { GenericContainer, getContainerRuntimeClient } = library();
  const builder = await GenericContainer.fromDockerfile('.').build(name);
  try {
    return await use(builder);
  } finally {
    await (await getContainerRuntimeClient()).container.dockerode.getImage(name).remove({ force: true });
  }
}

async function withStarted(builder, use) {
  const container = await builder.start();
  try {
    return await use(container);
  } finally {
    await container.stop();
  }
}

/** Returns whether a service answers, and whether an hour then passes. That hour is too long for any test, unless it is skipped. */
async function useAndSleep(container, port) {
  const { status } = await fetch(`http://${container.getHost()}:${container.getMappedPort(port)}/passwd`);
  return [status, await sleep(HOUR_MS, 'an hour later')];
}

const webServer = (port) => ['httpd', '-f', '-p', String(port), '-h', '/etc'];
/** Compose puts this label on the images that it builds, and their containers inherit it. */
const COMPOSE_LABEL = 'LABEL com.docker.compose.project=shop';

main({
  child: async () => [await ownerAt(process.env.REDIS_URL)],

  async compose() {
    await connect().set('owner', 'the launcher');
    const services = {
      cache: { image: IMAGE, ports: ['6379'] },
      queue: { image: IMAGE, command: '--port 7000', ports: ['7000'] },
    };
    const seen = await withCompose(services, async (service) => {
      const [cache, queue] = [service('cache'), service('queue')];
      await Promise.all([mark(cache), mark(queue, 7000)]);
      const direct = await ownerAt(urlOf(cache));
      Object.assign(process.env, { REDIS_URL: urlOf(cache), OTHER_URL: 'redis://other.invalid:6390' });
      const others = ['redis://localhost:6379', 'redis://cache:6379', process.env.OTHER_URL];
      const before = {
        direct,
        named: await ownerAt(process.env.REDIS_URL),
        child: await inChild('child'),
        otherPort: await ownerAt(urlOf(queue, 7000)),
        otherAddresses: await Promise.all(others.map(ownerAt)),
      };
      await cache.restart();
      await mark(cache);
      process.env.REDIS_URL = urlOf(cache);
      return { ...before, restarted: await ownerAt(process.env.REDIS_URL) };
    });
    return { ...seen, stopped: await ownerAt(process.env.REDIS_URL) };
  },

  built: () =>
    withImage(`FROM ${IMAGE}\nCMD ["redis-server", "--save", ""]`, async (builder) => {
      const seen = await withStarted(builder.withExposedPorts(6379), async (container) => {
        await mark(container);
        process.env.REDIS_URL = urlOf(container);
        const redis = connect(process.env.REDIS_URL);
        await redis.set('session', 'open', 'PX', 500);
        await sleep(1000);
        return { owner: await redis.get('owner'), session: await redis.get('session') };
      });
      return { ...seen, stopped: await ownerAt(process.env.REDIS_URL) };
    }),

  sentinel: () =>
    withImage(`FROM ${IMAGE}\nCMD touch /tmp/own.conf && redis-sentinel /tmp/own.conf`, (builder) =>
      withStarted(builder.withExposedPorts(26379), (container) =>
        connect(urlOf(container, 26379)).call('ROLE'),
      ),
    ),

  ownWait: () =>
    withImage(`FROM ${IMAGE}\nCMD ["redis-server"]`, (builder) => {
      const strategy = library().Wait.forLogMessage('Ready to accept');
      const waitForLog = strategy.waitUntilReady.bind(strategy);
      const replies = [];
      strategy.waitUntilReady = async (container, ports) => {
        await waitForLog(container, ports);
        replies.push(await connect(`redis://localhost:${ports.getBinding(6379)}`).ping());
      };
      return withStarted(builder.withExposedPorts(6379).withWaitStrategy(strategy), () => replies);
    }),

  besideService() {
    // Compose names the image that it builds for a service after the project.
    const project = `redis-shop-${randomUUID()}`;
    const services = {
      database: { image: `${project}-database`, ports: ['5432'] },
      unused: { image: IMAGE, ports: ['6379'] },
    };
    return withImage(
      `FROM ${OTHER_IMAGE}\nCMD ${JSON.stringify(webServer(5432))}`,
      () => withCompose(services, (service) => useAndSleep(service('database'), 5432), project),
      services.database.image,
    );
  },

  besideTool() {
    const tool = { image: `redis-exporter-${randomUUID()}`, ports: ['9121'] };
    return withImage(
      `FROM ${OTHER_IMAGE}\nCMD ${JSON.stringify(webServer(9121))}`,
      () => withCompose({ tool }, (service) => useAndSleep(service('tool'), 9121)),
      tool.image,
    );
  },

  labelled: () =>
    withImage(
      `FROM ${IMAGE}\n${COMPOSE_LABEL}\nCMD ["redis-server", "--port", "6380"]`,
      (builder) =>
        withStarted(builder.withExposedPorts(6380), async (container) => {
          const owner = async () => {
            await mark(container, 6380);
            process.env.REDIS_URL = urlOf(container, 6380);
            return await ownerAt(process.env.REDIS_URL);
          };
          const started = await owner();
          await container.restart();
          return { started, restarted: await owner() };
        }),
      `shop-redis-${randomUUID()}`,
    ),

  besideLabelledTool: () =>
    withImage(
      `FROM ${OTHER_IMAGE}\n${COMPOSE_LABEL}\nCMD ${JSON.stringify(webServer(9121))}`,
      (builder) => withStarted(builder.withExposedPorts(9121), (container) => useAndSleep(container, 9121)),
      `shop-redis_exporter-${randomUUID()}`,
    ),

  oneAddress() {
    const bound = { image: IMAGE, ports: ['127.0.0.2::6379'] };
    return withCompose({ bound }, async (service) => {
      await Promise.all([mark(service('bound')), connect().set('owner', 'the launcher')]);
      const port = service('bound').getMappedPort(6379);
      const urls = { REDIS_URL: `redis://127.0.0.2:${port}`, OTHER_URL: `redis://localhost:${port}` };
      Object.assign(process.env, urls);
      return await Promise.all(Object.values(urls).map(ownerAt));
    });
  },

  besideOtherPort: () =>
    withImage(`FROM ${OTHER_IMAGE}\nCMD httpd -p 6379; ${webServer(8080).join(' ')}`, (builder) =>
      withStarted(builder.withExposedPorts(6379, 8080), (container) => useAndSleep(container, 8080)),
    ),
});

/** Test files that pass, each with what the warning about `beforeAll` must list. */

export interface SetUpCase {
  /** The name of the file. One that begins with `entry-MODE` runs under the setup entry. */
  readonly file: string;
  readonly what: string;
  readonly code: string;
  /** The lines of the file's one warning; empty if it must get none. */
  readonly undone: readonly string[];
  readonly needsVitest?: boolean;
}

const INJECT = "cluster.inject({ error: 'LOADING' }, { command: 'GET' })";
const INJECT_OTHER = "cluster.inject({ error: 'TRYAGAIN' }, { command: 'SET' })";
const FAULT = 'the fault "replies LOADING Redis is loading the dataset in memory: GET"';
const TESTS = "test('first', () => {}); test('second', () => {});";
const hook = (options = '{}'): string => `const cluster = kit.useCluster(3, 1, ${options});`;
const ENTRY = "const cluster = kit.currentDeployment('cluster');";

/** Two blocks make the same mistake. The last test checks whether the fault is still active. */
function faultInBeforeAll(isKept: boolean): string {
  const block = `describe('while Redis fails', () => {
    let fault;
    beforeAll(() => { fault = ${INJECT}; });
    test('first', () => {});
    test('second', () => expect(fault.isActive).toBe(${isKept}));
  });`;
  return block + block;
}

/** Only the last block's beforeAll deserves a warning. It kills the node that the test before it has left down. */
export const LATER_BLOCK_SOURCE = `
  describe('an afterAll leaves a fault', () => {
    afterAll(() => { ${INJECT_OTHER}.hits; });
    test('first', () => {});
  });
  describe('a test leaves an outage', () => {
    beforeAll(() => {});
    test('first', async () => { ${INJECT_OTHER}.hits; await cluster.nodes[0].kill(); });
  });
  describe('while a master is down', () => {
    beforeAll(() => cluster.nodes[0].kill());
    ${TESTS}
  });`;

/** Everything that a reset undoes without a warning, each in a block of its own. */
const HARMLESS = `
  describe('a spent fault', () => {
    beforeAll(async () => {
      cluster.inject({ error: 'LOADING' }, { command: 'GET', times: 1 });
      cluster.dropMessages({ type: 'PING', times: 1 });
      const redis = new Redis(cluster.nodeForKey('cart').url);
      await redis.get('cart').catch(() => {});
      redis.disconnect();
      await cluster.advance('10s');
    });
    ${TESTS}
  });
  describe('a fault that has ended, and a node that is back', () => {
    beforeAll(async () => { ${INJECT_OTHER}.dispose(); await cluster.nodes[0].restart(); });
    ${TESTS}
  });
  describe('a master that has been replaced', () => {
    beforeAll(async () => { await cluster.waitFor('ok'); await cluster.masters[0].kill(); await cluster.waitFor('ok'); });
    ${TESTS}
  });
  describe('a fault of beforeEach', () => {
    beforeEach(() => { ${INJECT_OTHER}; });
    ${TESTS}
  });
  describe('what a test and an afterAll leave', () => {
    afterAll(async () => { ${INJECT_OTHER}; cluster.pointHostname('later.test', cluster.nodes[0]); await cluster.nodes[1].kill(); });
    test('first', async () => { ${INJECT_OTHER}; cluster.pointHostname('redis.test', cluster.nodes[0]); await cluster.nodes[0].kill(); });
  });
  describe('the block after them', () => {
    beforeAll(() => {});
    ${TESTS}
  });`;

const SNAPSHOT = `(() => { const saved = {}; beforeAll(async () => {
  const source = await kit.startCluster(1, 0);
  Object.assign(saved, await source.snapshot());
  await source.stop();
}); return Object.assign(saved, { format: 'filled in by the hook' }); })()`;

const RESETTING_HOOKS = {
  reset: '{}',
  rollback: "{ betweenTests: 'rollback' }",
  strict: "{ betweenTests: 'rollback', strict: 'latest', virtualTime: true }",
  snapshot: `{ betweenTests: ${SNAPSHOT} }`,
};

function withFixture(betweenTests: string): string {
  return `const test = kit.clusterTest({ betweenTests: '${betweenTests}' })
    .extend({ app: [({ cluster }, use) => use({ cluster }), { scope: 'file' }] });
  describe('a test and an afterAll leave faults', () => {
    test.afterAll(({ app }) => { app.cluster.nodes[1].pause(); });
    test('first', ({ cluster, app }) => cluster.nodes[0].kill());
  });
  describe('while Redis fails', () => {
    test.beforeAll(({ app }) => { app.${INJECT}; });
    test('first', ({ cluster }) => {});
  });`;
}

export const SET_UP_CASES: readonly SetUpCase[] = [
  ...Object.entries(RESETTING_HOOKS).map(([mode, options]) => ({
    file: `hook-${mode}`,
    what: 'warns once of a fault of beforeAll, and of nothing harmless',
    code: hook(options) + (mode === 'snapshot' ? '' : HARMLESS) + faultInBeforeAll(false),
    undone: [FAULT],
  })),
  ...['reset', 'rollback'].map((mode) => ({
    file: `entry-${mode}`,
    what: 'warns once of a fault of beforeAll',
    code: ENTRY + faultInBeforeAll(false),
    undone: [FAULT],
  })),
  ...['flush', 'nothing'].map((mode) => ({
    file: `hook-${mode}`,
    what: 'keeps the fault, and does not warn',
    code: hook(`{ betweenTests: '${mode}' }`) + faultInBeforeAll(true),
    undone: [],
  })),
  ...['repair', 'flush', 'nothing'].map((mode) => ({
    file: `entry-${mode}`,
    what: 'keeps the fault, and does not warn',
    code: ENTRY + faultInBeforeAll(true),
    undone: [],
  })),
  ...['reset', 'rollback'].map((mode) => ({
    file: `fixture-${mode}`,
    what: 'warns of a fault of beforeAll',
    code: withFixture(mode),
    undone: [FAULT],
    needsVitest: true,
  })),
  {
    file: 'harmless',
    what: 'does not warn of the start options, or of anything else that no block relies on',
    code: `${hook('{ ownAddresses: true }')} ${HARMLESS}
      describe.each(['useServer', 'useSentinel'])('a primary that has been replaced, with %s', (name) => {
        const nodes = kit[name]({ replicas: 1, ...(name === 'useSentinel' && { domain: 'redis.test' }) });
        beforeAll(async () => {
          const { primary } = nodes;
          await primary.kill();
          await (name === 'useServer' ? nodes.failover() : nodes.waitFor('ok'));
          expect([primary.state, nodes.primary.state]).toEqual(['stopped', 'running']);
        });
        ${TESTS}
      });`,
    undone: [],
  },
  {
    file: 'later-block',
    what: 'warns of an outage directly after a test that has left the same one',
    code: hook() + LATER_BLOCK_SOURCE,
    undone: ['NODE was stopped'],
  },
  {
    file: 'two-deployments',
    what: 'warns once for all hooks of a file',
    code: `describe.each([1, 2])('server %i', () => {
      const server = kit.useServer();
      beforeAll(() => server.primary.kill());
      ${TESTS}
    });`,
    undone: ['NODE was stopped'],
  },
  {
    file: 'set-again',
    what: 'does not warn of what beforeEach sets up again',
    code: `${hook()}
      const setHostname = () => { cluster.pointHostname('redis.test', cluster.nodes[0]); };
      describe('a hostname', () => {
        beforeAll(setHostname);
        beforeEach(setHostname);
        ${TESTS}
      });
      describe('a hostname and a fault', () => {
        beforeAll(() => { setHostname(); ${INJECT}; });
        beforeEach(setHostname);
        ${TESTS}
      });`,
    undone: [FAULT],
  },
  {
    file: 'seeded',
    what: 'does not warn of data, which a hook may store for a snapshot',
    code: `${hook()} beforeAll(() => cluster.setData({ cart: 'book' })); ${TESTS}`,
    undone: [],
  },
  {
    file: 'every-kind',
    what: 'lists outages, hostnames and certificate names',
    code: `${hook('{ tls: true }')}
      beforeAll(async () => {
        const [paused, loading, busy] = cluster.nodes;
        await loading.restart({ data: 'kept', loadingFor: '1h' });
        await busy.command('CLIENT', 'PAUSE', 600000, 'WRITE');
        paused.pause();
        cluster.pointHostname('redis.test', paused);
        cluster.setCertificateNames(paused, ['wrong.test']);
      });
      ${TESTS}`,
    undone: [
      'NODE was paused',
      'NODE was loading its data',
      'CLIENT PAUSE on NODE',
      'the hostname redis.test',
      'the certificate names of NODE',
    ],
  },
];

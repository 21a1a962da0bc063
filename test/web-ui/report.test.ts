/** What a failure leaves behind: a page that opens from disk. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, expect, it, onTestFinished, test, vi } from 'vitest';
import { startCluster } from '../../src/hooks/vitest.js';
import { simulate, writeReport } from '../../src/index.js';
import { startWithManualClock } from '../kit/components/testkit.js';
import { describeWithBrowser, openPage } from './browser.js';

const folder = mkdtempSync(join(tmpdir(), 'report-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

it.for([null, 'cluster', {}])('writeReport() refuses %j in place of a handle', async (given) => {
  await expect(writeReport(given as never, 'failed')).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
});

/** The file that the message of an error names. */
async function reportOf(failing: Promise<unknown>): Promise<string> {
  const error = await failing.then(
    () => new Error('it did not fail'),
    (reason: Error) => reason,
  );
  return pathToFileURL(/\nreport: (.+\.html)$/.exec(error.message)?.[1] ?? error.message).href;
}

describeWithBrowser('a report', () => {
  it('of a waitFor() timeout opens offline with the seed, timeline and last commands, and shows HTML as plain text', async () => {
    vi.stubEnv('REDIS_TEST_CLUSTER_REPORT', folder);
    onTestFinished(() => void vi.unstubAllEnvs());
    const cluster = await startWithManualClock({ seed: 42 });
    const client = cluster.connect(cluster.nodes[0]);
    const answered = new Promise((resolve) => client.once('data', resolve));
    client.write('PING "<img src=x onerror=alert(2)>"\r\n');
    await answered;
    await cluster.masters[0]?.kill();
    const what = '</script><img src=x onerror=alert(1)>';
    const page = await openPage(await reportOf(cluster.waitFor(() => false, { timeout: '1s', what })), {
      offline: true,
    });
    await page.getByText(`waited 1000 ms of virtual time for ${what}`).waitFor();
    await page.locator('.repeat', { hasText: /^await startCluster\(.*seed: 42/ }).waitFor();
    await page.locator('.timeline li', { hasText: 'process stopped' }).waitFor();
    await page.getByRole('tab', { name: 'Clients' }).click();
    await page.getByText('PING "<img src=x onerror=alert(2)>"').waitFor();
    expect(await page.locator('img').count()).toBe(0);
    expect(await page.getByRole('button', { name: 'Advance' }).count()).toBe(0);
  });

  it("drops a runner's colour codes, and writes out other control characters", async () => {
    const cluster = await startCluster({ masters: 1, replicas: 0, report: folder });
    const file = await writeReport(cluster, 'expected \x1b[31mred\x1b[39m to ring\x07');
    const page = await openPage(pathToFileURL(file ?? '').href, { offline: true });
    expect(await page.getByText('expected').first().textContent()).toMatch(/^expected red to ring\\\w+7$/);
  });

  const ofTest = join(folder, 'of-a-test');
  test.fails('(this test fails as a user’s would)', async ({ task, onTestFinished: whenFinished }) => {
    // The code under test must see a test that is not expected to fail.
    Object.assign(task, { fails: false });
    whenFinished(() => void Object.assign(task, { fails: true }));
    const cluster = await startCluster({ masters: 1, replicas: 0, report: ofTest });
    expect(cluster.masters[0]).not.toBeMaster();
  });

  it('is written for every failed test of redis-test-cluster/vitest, whichever assertion fails', async () => {
    const [file = 'none'] = readdirSync(ofTest);
    const page = await openPage(pathToFileURL(join(ofTest, file)).href, { offline: true });
    await page.getByText('(this test fails as a user’s would)').waitFor();
    await page.getByText(/not to be a master, but it is a master/).waitFor();
  });

  it('says how to repeat a failed seed, and why the playground cannot replay it', async () => {
    const options = { seeds: [3], steps: 0, report: join(folder, 'of-a-seed') };
    const page = await openPage(
      await reportOf(simulate(options, (sim) => sim.report('mine', '<b>not</b> so'))),
      { offline: true },
    );
    await page.getByRole('heading', { name: /^seed 3: mine at \+\d+ ms: <b>not<\/b> so$/ }).waitFor();
    await page.locator('code', { hasText: 'simulate({ seeds: [3], masters: 3' }).waitFor();
    await page.getByText('a function of the test drove this run').waitFor();
  });
});

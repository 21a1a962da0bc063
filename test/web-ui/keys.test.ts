/** The Keys tab, in a real browser. */
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { expect, it } from 'vitest';
import { type Cluster, slotForKey, startServer } from '../../src/index.js';
import { startWithManualClock } from '../kit/components/testkit.js';
import { numberedNames } from '../kit/report/key-browsing.js';
import { accessibilityViolations, describeWithBrowser, openPage } from './browser.js';

const MARKUP = '<img src=x onerror=alert(1)>';

async function openKeys(cluster: Pick<Cluster, 'openControl'>): Promise<Page> {
  const page = await openPage((await cluster.openControl()).address);
  await page.getByRole('tab', { name: 'Keys' }).click();
  return page;
}

async function search(page: Page, pattern: string): Promise<void> {
  await page.getByLabel('Key pattern').fill(pattern);
  await page.getByRole('button', { name: 'Search' }).click();
}

const rowsOf = (page: Page, selector: string) => async () =>
  (await page.locator(selector).allInnerTexts()).map((row) => row.trim().split(/\s*[\t\n]\s*/));
const keysOn = (page: Page) => rowsOf(page, 'tr.key');
const elementsOn = (page: Page) => rowsOf(page, '.value tbody tr');
const namesOn = (page: Page) => () => page.locator('tr.key code').allInnerTexts();
const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();

describeWithBrowser('the Keys tab', () => {
  it('searches all masters by pattern, and splits the results into pages', async () => {
    const cluster = await startWithManualClock();
    const users = numberedNames('user:', 120);
    for (const key of [...users, 'other']) await cluster.nodeForKey(key).command('SET', key, 'x', 'EX', 1800);
    const page = await openKeys(cluster);
    await page.getByText('1–50 of 121 keys').waitFor();
    await search(page, 'user:*');
    await expect.poll(namesOn(page)).toEqual(users.slice(0, 50));
    await click(page, 'Next');
    await expect.poll(namesOn(page)).toEqual(users.slice(50, 100));
    await click(page, 'Last');
    await page.getByText('101–120 of 120 keys').waitFor();
    await click(page, 'Previous');
    await expect.poll(namesOn(page)).toEqual(users.slice(50, 100));
    await search(page, 'user');
    await page.getByText('No key matches user. To find a part of a name, search for *user*.').waitFor();
    await search(page, 'other');
    const place = [`${slotForKey('other')}`, `${cluster.nodeForKey('other').port}`];
    await expect.poll(keysOn(page)).toEqual([['other', 'string', '30 min', ...place]]);
    await cluster.advance('90s');
    await expect.poll(keysOn(page)).toEqual([['other', 'string', '28 min 30 s', ...place]]);
  });

  it('opens each type, and shows markup in names and values as text', async () => {
    const cluster = await startWithManualClock({ modules: true });
    const page = await openKeys(cluster);
    const create = async (type: string, command: string, ...args: (string | number)[]) => {
      const key = `${MARKUP}${type}`;
      await cluster.nodeForKey(key).command(command, key, ...args);
      await search(page, `*>${type}`);
      await click(page, key);
      expect((await keysOn(page)())[0]?.slice(0, 2)).toEqual([key, type]);
    };
    const text = () => page.locator('.value code').textContent();
    await create('string', 'SET', `${MARKUP}\nline\u202e`);
    expect(await text()).toBe(`${MARKUP}\nline\\u202e`);
    await create('hash', 'HSET', MARKUP, '<b>', '__proto__', 'x');
    await expect.poll(elementsOn(page)).toEqual([
      [MARKUP, '<b>'],
      ['__proto__', 'x'],
    ]);
    await create('set', 'SADD', MARKUP);
    await expect.poll(elementsOn(page)).toEqual([[MARKUP]]);
    await create('zset', 'ZADD', 1.5, MARKUP, '-inf', 'low');
    await expect.poll(elementsOn(page)).toEqual([
      ['low', '-inf'],
      [MARKUP, '1.5'],
    ]);
    await create('stream', 'XADD', '1-1', MARKUP, '<b>');
    await expect.poll(elementsOn(page)).toEqual([['1-1', MARKUP, '<b>']]);
    await create('ReJSON-RL', 'JSON.SET', '$', `{"a":["${MARKUP},\\"",9007199254740993],"1":{}}`);
    expect(await text()).toBe(`{\n  "a": [\n    "${MARKUP},\\"",\n    9007199254740993\n  ],\n  "1": {}\n}`);
    await create('MBbloom--', 'BF.ADD', 'x');
    await page.getByText('Values of the type MBbloom-- are not shown here').waitFor();
    await create('list', 'RPUSH', ...numberedNames('item', 50), MARKUP, 'x'.repeat(3000));
    await page.getByLabel('Pages of the value').getByText('Next').click();
    await expect.poll(elementsOn(page)).toEqual([
      ['50', MARKUP],
      ['51', `${'x'.repeat(1024)} … and 1,976 more bytes`],
    ]);
    expect(await page.locator('img').count()).toBe(0);
    expect(await accessibilityViolations(page)).toEqual([]);
  });

  it('shows the other keys during an outage, and says which are missing until a replica takes over', async () => {
    const cluster = await startWithManualClock();
    for (const key of ['a', 'b', 'c']) await cluster.nodeForKey(key).command('SET', key, 'x');
    await cluster.advance('1s');
    const page = await openKeys(cluster);
    const down = cluster.nodeForKey('b');
    await down.kill();
    expect(await page.locator('.missing').textContent()).toBe(
      `The keys of ${down.port} (slots 0–5460) are missing: ${down.port} is stopped.`,
    );
    expect(await namesOn(page)()).toEqual(['a', 'c']);
    await cluster.waitFor('ok');
    await expect.poll(namesOn(page)).toEqual(['a', 'b', 'c']);
    expect(await page.locator('.missing').count()).toBe(0);
  });

  it("lists the keys of a key's slot, and migrates the slot", async () => {
    const cluster = await startWithManualClock();
    for (const key of ['a', '{a}2', 'b']) await cluster.nodeForKey(key).command('SET', key, 'x');
    const page = await openKeys(cluster);
    await page
      .locator('tr.key')
      .getByText(`${slotForKey('a')}`, { exact: true })
      .first()
      .click();
    await expect.poll(namesOn(page)).toEqual(['a', '{a}2']);
    await click(page, 'Migrate slot');
    const target = `${cluster.masters[0]?.port}`;
    await expect.poll(async () => (await keysOn(page)()).map((row) => row.at(-1))).toEqual([target, target]);
  });

  it('shows the databases of a standalone server, without slots', async () => {
    await using server = await startServer({ clock: 'manual' });
    await server.primary.command('SELECT', 2);
    await server.primary.command('SET', 'second', 'value');
    const page = await openKeys(server);
    await page.getByLabel('Database').selectOption('2');
    await expect.poll(keysOn(page)).toEqual([['second', 'string', 'none', `${server.primary.port}`]]);
    await click(page, 'second');
    expect(await page.locator('.value code').textContent()).toBe('value');
    expect(await page.getByText(/slot/i).allInnerTexts()).toEqual([]);
  });

  it("fits an opened value and every column into a phone's width, as the Nodes tab does", async () => {
    const cluster = await startWithManualClock();
    const key = 'session:0123456789abcdef0123456789abcdef';
    await cluster.nodeForKey(key).command('HSET', key, 'address', 'a long value '.repeat(9));
    await cluster.nodeForKey(key).command('EXPIRE', key, 5000);
    const page = await openKeys(cluster);
    await page.setViewportSize({ width: 360, height: 740 });
    const cutOff = () =>
      page
        .getByRole('tabpanel')
        .evaluate((panel) =>
          [...panel.querySelectorAll('td')]
            .filter((cell) => cell.getBoundingClientRect().right > panel.getBoundingClientRect().right)
            .map((cell) => cell.textContent),
        );
    await click(page, key);
    await page.getByText('a long value').waitFor();
    expect(await cutOff()).toEqual([]);
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole('tab', { name: 'Nodes' }).click();
    await page.getByText('0–5460').waitFor();
    expect(await cutOff()).toEqual([]);
  });

  it('works in the playground', async () => {
    const file = pathToFileURL(resolve(import.meta.dirname, '../../dist/playground/index.html')).href;
    const page = await openPage(`${file}#scene=slot-migration`, { offline: true });
    await page.getByRole('tab', { name: 'Shell' }).click();
    await page.getByLabel('Follow MOVED and ASK').check();
    await page.getByLabel('Command').fill(`HSET "{06S}${MARKUP}" name Zoë`);
    await page.getByLabel('Command').press('Enter');
    await page.locator('.shell pre', { hasText: '(integer) 1' }).waitFor();
    await page.getByRole('tab', { name: 'Keys' }).click();
    await expect.poll(keysOn(page)).toEqual([
      [`{06S}${MARKUP}`, 'hash', 'none', '0', '7001'],
      ['{06S}old', 'string', 'none', '0', '7000'],
    ]);
    await click(page, `{06S}${MARKUP}`);
    await expect.poll(elementsOn(page)).toEqual([['name', 'Zoë']]);
  });
});

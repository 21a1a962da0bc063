import { expect, it, onTestFinished } from 'vitest';
import { startCluster } from '../../src/index.js';
import { describeWithBrowser, openPage } from './browser.js';

describeWithBrowser('module keys in the web UI', () => {
  it('are listed by slot, and the shell prints a document as text', async () => {
    await using cluster = await startCluster({ masters: 1, replicas: 0, modules: true, clock: 'manual' });
    await cluster.nodeForKey('c').command('JSON.SET', '{c}cart', '$', '["<b>tea</b>"]');
    await cluster.nodeForKey('c').command('BF.ADD', '{c}seen', 'tea');
    const control = await cluster.openControl();
    onTestFinished(() => control.close());
    const page = await openPage(control.address);
    await page.getByRole('tab', { name: 'Keys' }).click();
    await page.getByLabel('A key or a slot').fill('c');
    await page.keyboard.press('Enter');
    const keys = page.locator('.keys-found code');
    await keys.nth(1).waitFor();
    expect((await keys.allInnerTexts()).sort()).toEqual(['{c}cart', '{c}seen']);
    await page.getByRole('tab', { name: 'Shell' }).click();
    await page.getByLabel('Command').fill('JSON.GET {c}cart');
    await page.keyboard.press('Enter');
    await page.locator('.shell pre', { hasText: '["<b>tea</b>"]' }).waitFor();
  });
});

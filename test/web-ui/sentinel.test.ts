/** A Sentinel group in the web UI and in a report, in a real browser. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { expect, it, onTestFinished } from 'vitest';
import { type SentinelNode, startSentinel, type TestNode, writeReport } from '../../src/index.js';
import { accessibilityViolations, describeWithBrowser, openPage } from './browser.js';

const STILL = { clock: 'manual', seed: 1, downAfter: '2s' } as const;
const rowsOf = async (page: Page) =>
  (await page.getByLabel('Views of the Sentinels').locator('tbody tr').allInnerTexts()).map((row) =>
    row.split('\t'),
  );

describeWithBrowser('a Sentinel group in the web UI', () => {
  it('can have its Sentinels killed, paused and restarted, and shows the failover that follows', async () => {
    await using group = await startSentinel(STILL);
    const [first, second, third] = group.sentinels as [SentinelNode, SentinelNode, SentinelNode];
    const old = group.primary;
    const page = await openPage((await group.openControl()).address);
    const press = async (node: TestNode, button: string, state: string) => {
      const mark = page.getByRole('button', { name: `${node.name}, ` });
      if ((await mark.getAttribute('aria-pressed')) === 'false') await mark.press('Enter');
      await page.getByLabel(`Node ${node.name}`).getByRole('button', { name: button, exact: true }).click();
      await page.getByRole('button', { name: new RegExp(`^${node.name}, .*, ${state}$`) }).waitFor();
    };
    await press(first, 'Kill', 'stopped');
    await press(second, 'Pause', 'paused');
    await press(old, 'Kill', 'stopped');
    await group.advance('4s');
    await page.locator('.arrow.sdown').waitFor();
    await expect
      .poll(() => rowsOf(page), { timeout: 30_000 })
      .toEqual([
        [`${first.port}`, 'stopped', '–', '–', '–'],
        [`${second.port}`, 'paused: its view is stale', `${old.port}, up`, '0', '–'],
        [
          `${third.port}`,
          'monitors',
          `${old.port}, sdown (its own view)`,
          '0',
          `${first.port}, ${second.port}`,
        ],
      ]);

    await press(first, 'Restart', 'running');
    await group.waitFor('ok');
    await page.getByText('✓ ok').waitFor();
    expect(await page.locator('.arrow.up').count()).toBe(2);
    await page.getByLabel('Kind').selectOption('Roles');
    await page.getByLabel('Search the timeline').fill('gives clients');
    await expect
      .poll(() => page.locator('.timeline li').allInnerTexts(), { timeout: 30_000 })
      .toEqual([
        expect.stringMatching(
          `2 Sentinels\\s+\\+switch-master give clients ${group.primary.port} instead of ${old.port}`,
        ),
      ]);
  });

  it('has a report that shows both sides of a partition', async () => {
    const report = mkdtempSync(join(tmpdir(), 'report-'));
    onTestFinished(() => rmSync(report, { recursive: true }));
    await using group = await startSentinel({ ...STILL, report });
    const old = group.primary;
    group.partition([old, group.sentinels[0]!]);
    await group.advance('10s');
    const page = await openPage(pathToFileURL((await writeReport(group, 'the order is gone'))!).href, {
      offline: true,
    });
    await page.locator('.partition .island').waitFor();
    expect((await rowsOf(page)).map(([, , primary, epoch]) => `${primary} ${epoch}`)).toEqual([
      `${old.port}, up 0`,
      `${group.primary.port}, up 1`,
      `${group.primary.port}, up 1`,
    ]);
    expect(await page.locator('.ring .caption').allTextContents()).toContain('old primary');
    expect(await page.locator('figcaption').textContent()).toContain('still accepts writes');
    expect(await accessibilityViolations(page)).toEqual([]);
  });
});

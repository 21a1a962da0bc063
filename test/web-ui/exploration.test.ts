import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { explore } from '../../src/index.js';
import { failureOf, ioredis } from '../explore/support.js';
import { describeWithBrowser, openPage } from './browser.js';

describeWithBrowser('the report of explore()', () => {
  it('draws a finding as a sequence diagram, with keys as text', async () => {
    const report = mkdtempSync(join(tmpdir(), 'report-'));
    onTestFinished(() => rmSync(report, { recursive: true, force: true }));
    const failure = await failureOf(
      explore({ faults: ['crash'], report }, async (context) => {
        expect(await context.withFaults(() => ioredis(context).incr('</script>'))).toBe(1);
      }),
    );
    const page = await openPage(pathToFileURL(failure.report!).href, { offline: true });
    expect(await page.getByLabel('Sequence diagram').textContent()).toMatch(
      /INCR <\/script> 1 reply lost.*crashes before it replies.*INCR <\/script> sent again2/,
    );
    await page.evaluate((await import('axe-core')).default.source);
    expect(await page.evaluate('axe.run().then(({ violations }) => violations.map(({ id }) => id))')).toEqual(
      [],
    );
  });
});

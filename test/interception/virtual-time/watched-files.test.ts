import { mkdtempSync, rmSync, unwatchFile, watchFile, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { LONG_MAX_HOLD, measureMs, server, sleep } from './helpers.js';

const HOUR = 3_600_000;

it('virtual time waits until fs.watchFile() has reported a change, and jumps while the file stays as it is', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'watched-'));
  const path = join(folder, 'settings.json');
  onTestFinished(() => {
    unwatchFile(path);
    rmSync(folder, { recursive: true });
  });
  writeFileSync(path, '');
  await (await server()).inVirtualTime(async () => {
    const sizes: number[] = [];
    watchFile(path, { interval: 20 }, ({ size }) => sizes.push(size));
    expect(await measureMs(() => sleep(HOUR))).toBe(HOUR);
    writeFileSync(path, '{}');
    await sleep(HOUR);
    expect(sizes.at(-1)).toBe(2);
  }, LONG_MAX_HOLD);
});

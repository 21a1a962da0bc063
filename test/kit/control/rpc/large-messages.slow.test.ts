import { expect, it } from 'vitest';
import { connectServer, shareCluster, startServer } from '../../../../src/index.js';
import { errorMatching } from '../../components/testkit.js';

/** JSON takes six characters for each of these. */
const LARGE = '\x01'.repeat(45 * 2 ** 20);

it('a shared server refuses a request or a result above 256 MiB of JSON, and keeps the connection', async () => {
  await using server = await startServer();
  await using shared = await connectServer((await shareCluster(server)).address);
  await expect(shared.primary.command('SET', 'large', LARGE)).rejects.toMatchObject(
    errorMatching('UNSUPPORTED'),
  );
  expect(await shared.primary.command('EXISTS', 'large')).toBe(0);

  await server.primary.command('SET', 'large', LARGE);
  await expect(shared.primary.command('GET', 'large')).rejects.toMatchObject(errorMatching('UNSUPPORTED'));
  expect(await shared.primary.command('STRLEN', 'large')).toBe(LARGE.length);
});

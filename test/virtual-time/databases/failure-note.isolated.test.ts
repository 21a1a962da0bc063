import { afterAll, beforeAll, expect, it } from 'vitest';
import { startServer } from '../../../src/index.js';
import { FileScope } from '../../../src/kit/virtual-time/file-scope.js';
import { sleep } from '../helpers.js';
import { pausingDatabase, session } from './fake-database.js';

const server = await startServer();
const file = await FileScope.open([server.parts], { outsidePeers: 'databases' });

beforeAll(() => file.beginTests());
afterAll(async () => {
  file.endTests();
  await file.close();
  await server.stop();
});

it("gives a failed test the gap to the database's clock, once the file has used a database", async () => {
  await sleep(3_600_000);
  expect(file.noteOnFailure()).toBe('');
  const port = await pausingDatabase();
  await session(port);
  expect(file.noteOnFailure()).toMatch(
    new RegExp(`^The clock of PostgreSQL at 127.0.0.1:${port} is 3[56]\\d\\d s behind .*'always-real-time'`),
  );
});

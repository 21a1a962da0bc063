/** A program for `run`: the races of the PostgreSQL drivers against a timeout. Its argument is the number of rounds. */
import { setTimeout as sleep } from 'node:timers/promises';
import { nodePostgres, postgresJs } from '../interception/virtual-time/databases/races.js';

const result = { races: 0, lost: [] as string[] };
for (const driver of [nodePostgres, postgresJs])
  for (const hasTls of [false, true]) {
    const { races, close } = await driver(String(process.env['DATABASE_URL']), hasTls);
    for (let round = 0; round < Number(process.argv[2]); round++)
      for (const [kind, race] of Object.entries(races)) {
        const [work, timeout] = [race(), new AbortController()];
        const hasWon = await Promise.race([work.then(() => true), sleep(30_000, false, timeout)]);
        timeout.abort();
        await work;
        if (!hasWon) result.lost.push(kind);
        // Within the idle time of a pool, and beyond it. Without jumps, these would outlast the test.
        await sleep(++result.races % 3 === 0 ? 300_000 : 9000);
      }
    await close();
  }
process.stdout.write(`${JSON.stringify(result)}\n`);

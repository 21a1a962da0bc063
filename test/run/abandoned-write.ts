/** A program for `run`: a client gives up on a slow INSERT, and another client counts the rows a minute later. */
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';

const connectionString = process.env['DATABASE_URL'];
const reader = new pg.Client({ connectionString });
const writer = new pg.Client({ connectionString, query_timeout: 200 });
await Promise.all([reader.connect(), writer.connect()]);
await reader.query('CREATE TABLE orders (id int)');
const error = await writer.query('INSERT INTO orders SELECT 1 FROM pg_sleep(2)').catch(String);
await writer.end();
await sleep(60_000);
const { rowCount } = await reader.query('SELECT id FROM orders');
await reader.end();
process.stdout.write(`${JSON.stringify({ error, rowCount })}\n`);

/** Rules about order and position, reduced from recorded replies of Redis 8.8. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Server, startServer } from '../../../../src/index.js';
import { OPTIONS, run } from './support.js';

let server: Server;

const ask = (line: string) => run(server.primary, line);

beforeAll(async () => {
  server = await startServer(OPTIONS);
  await ask('FT.CREATE shop SCHEMA title TEXT body TEXT kind TAG price NUMERIC');
  await ask("HSET a title tea body 'cup of tea' kind a");
  await ask('HSET b title coffee body beans price 56');
  await ask('HSET c title milk price 69');
  await ask('HSET d title water');
});
afterAll(() => server.stop());

it.each([
  ['RETURN 2 title body HIGHLIGHT', ['title', 'coffee', 'body', '<b>beans</b>']],
  ['RETURN 2 title body HIGHLIGHT FIELDS 1 body', ['body', '<b>beans</b>', 'title', 'coffee']],
  ['RETURN 2 title body HIGHLIGHT FIELDS 2 body title', ['body', '<b>beans</b>', 'title', 'coffee']],
  ['HIGHLIGHT FIELDS 1 body SORTBY price', ['price', '56', 'body', '<b>beans</b>', 'title', 'coffee']],
])('orders the fields of %s', async (options, fields) => {
  expect(await ask(`FT.SEARCH shop beans ${options}`)).toEqual([1, 'b', fields]);
});

it.each([
  ['tea|coffee|milk', 'ASC', 'tea'],
  ['tea|coffee', 'DESC', 'tea'],
  ['coffee|water', 'ASC', 'coffee'],
  ['coffee|milk', 'DESC', 'milk'],
])('FIRST_VALUE of %s by price %s is %s', async (query, direction, title) => {
  expect(
    await ask(
      `FT.AGGREGATE shop ${query} GROUPBY 0 REDUCE FIRST_VALUE 4 @title BY @price ${direction} AS first`,
    ),
  ).toEqual([1, ['first', title]]);
});

it('finds a stop word as a whole tag, but not as the second word of a phrase', async () => {
  expect(await ask('FT.SEARCH shop @kind:{a} NOCONTENT')).toEqual([1, 'a']);
  await expect(ask(`FT.SEARCH shop '"cup of tea"'`)).rejects.toThrow('Syntax error at offset 5 near of');
  expect(await ask(`FT.SEARCH shop '"cup of tea"' DIALECT 2`)).toEqual([0]);
});

import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { connect } from './src/redis.js';

export function setup({ port }) {
  return { url: `http://localhost:${port}/orders`, redis: connect(), accepted: [] };
}

export default async function order({ url, accepted }, n) {
  const item = `book ${n}`;
  const response = await fetch(url, { method: 'POST', body: JSON.stringify({ item }) });
  assert.equal(response.status, 202);
  accepted.push({ ...(await response.json()), item });
}

/** Each accepted order is shipped, under a number of its own. */
export async function check({ redis, accepted }) {
  await setTimeout(45_000); // BullMQ may need this long to repeat a stalled job
  const shipped = await redis.mget(accepted.map(({ number }) => `shipped:${number}`));
  const lost = accepted.filter(({ item }, index) => shipped[index] !== item);
  assert.deepEqual(lost, []);
}

// @ts-nocheck: it runs in a project that has its dependencies.
// A program of the application that runs as a child process.
const { createClient } = require('redis');

async function report() {
  const redis = await createClient({ url: process.env.REDIS_URL }).connect();
  process.stdout.write(`${await redis.get('booked')} booked`);
  await redis.close();
}

void report();

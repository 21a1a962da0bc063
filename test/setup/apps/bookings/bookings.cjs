// @ts-nocheck: it runs in a project that has its dependencies.
// An application that is built in a hook from its environment, with PostgreSQL as its record and Redis for what expires.
const { execFile } = require('node:child_process');
const { readFileSync } = require('node:fs');
const { join } = require('node:path');
const { promisify } = require('node:util');
const { Pool } = require('pg');
const { createClient } = require('redis');

for (const line of readFileSync(join(__dirname, 'settings.env'), 'utf8').trim().split('\n')) {
  const [name, value] = line.split('=');
  process.env[name] = value;
}

const HOLD_SECONDS = 600;
const QUERY_TIMEOUT_MS = 5000;

class Bookings {
  redis = createClient({ url: process.env.REDIS_URL });
  // One connection that stays, because the table is temporary.
  pool = new Pool({
    connectionString: process.env.BOOKINGS_DATABASE,
    max: 1,
    idleTimeoutMillis: 0,
    query_timeout: QUERY_TIMEOUT_MS,
  });

  async start() {
    await this.redis.connect();
    await this.pool.query(
      'CREATE TEMPORARY TABLE seats (seat text PRIMARY KEY, guest text, booked timestamptz)',
    );
    this.counter = setInterval(() => this.count(), 60_000);
  }

  async stop() {
    clearInterval(this.counter);
    await this.redis.close();
    await this.pool.end();
  }

  async hold(seat, guest) {
    return (await this.redis.set(`hold:${seat}`, guest, { NX: true, EX: HOLD_SECONDS })) === 'OK';
  }

  async book(seat, guest) {
    if ((await this.redis.get(`hold:${seat}`)) !== guest) return false;
    await this.pool.query('INSERT INTO seats SELECT $1, $2, $3 FROM pg_sleep(0.02)', [
      seat,
      guest,
      new Date(),
    ]);
    return true;
  }

  async bookedAt(seat) {
    return (await this.pool.query('SELECT booked FROM seats WHERE seat = $1', [seat])).rows[0].booked;
  }

  async count() {
    const { rows } = await this.pool.query('SELECT count(*) FROM seats');
    await this.redis.set('booked', rows[0].count);
  }

  async report() {
    return (
      await promisify(execFile)(process.execPath, [join(__dirname, 'report.cjs')], { env: process.env })
    ).stdout;
  }
}

module.exports = { Bookings };

/** Work of real drivers whose replies pause, queue or wait, to be raced against a timeout in virtual time. */
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import mysql from 'mysql2/promise';
import pg from 'pg';
import postgres from 'postgres';

export interface Session {
  readonly races: Readonly<Record<string, () => Promise<unknown>>>;
  close(): Promise<unknown>;
}

/** Connects from inside virtual time. */
export type Driver = (url: string, hasTls: boolean) => Session | Promise<Session>;

const INSECURE = { rejectUnauthorized: false };
const NOTICE = "DO $$ BEGIN RAISE NOTICE 'soon'; PERFORM pg_sleep(0.03); END $$";
const NAP = 'SELECT pg_sleep(0.02)';
const LARGE = "SELECT repeat('x', 500) FROM generate_series(1, 4000)";
const times = (count: number, work: () => PromiseLike<unknown>) =>
  Promise.all(Array.from({ length: count }, work));
const fails = (work: Promise<unknown>) => work.then(() => Promise.reject(new Error('no error')), String);

export const nodePostgres: Driver = (connectionString, hasTls) => {
  const options = { connectionString, ssl: hasTls && INSECURE };
  const pool = new pg.Pool({ ...options, max: 2 });
  const withClient = async (work: (client: pg.PoolClient) => Promise<unknown>): Promise<void> => {
    const client = await pool.connect();
    await work(client).finally(() => client.release());
  };
  const locked = () =>
    withClient(async (client) => {
      await client.query('BEGIN; SELECT pg_advisory_xact_lock(1)');
      await sleep(30);
      await client.query('COMMIT');
    });
  return {
    close: () => pool.end(),
    races: {
      slow: () => pool.query(NAP),
      notice: () => pool.query(NOTICE),
      'several statements': () => pool.query(`${LARGE}; ${NAP}`),
      large: () => pool.query(LARGE),
      queued: () => times(5, () => pool.query('SELECT pg_sleep($1)', [0.01])),
      prepared: () =>
        times(3, () => pool.query({ name: 'nap', text: 'SELECT pg_sleep($1)', values: [0.01] })),
      'after an error': () =>
        withClient(async (client) => {
          await fails(client.query('SELECT 1 / $1', [0]));
          await fails(client.query('SELEC $1', [0]));
          await client.query(NAP);
        }),
      'lock wait': () => times(2, locked),
      'connect and close': async () => {
        const client = new pg.Client(options);
        await client.connect();
        await client.end();
      },
    },
  };
};

export const postgresJs: Driver = (url, hasTls) => {
  const options = { ssl: hasTls && INSECURE, max: 1, onnotice: () => undefined };
  const sql = postgres(url, options);
  return {
    close: () => sql.end(),
    races: {
      notice: () => sql.unsafe(NOTICE),
      large: () => sql.unsafe(LARGE),
      pipelined: () => times(5, () => sql`SELECT pg_sleep(${0.01})`),
      'error in a pipeline': () =>
        Promise.all([fails(sql`SELECT 1 / ${0}::int`), sql`SELECT pg_sleep(0.02)`]),
      transaction: () => sql.begin((inner) => [inner`SELECT 1`, inner`SELECT pg_sleep(0.02)`]),
      cursor: async () => {
        for await (const _ of sql`SELECT pg_sleep(0.005) FROM generate_series(1, 6)`.cursor(2))
          await sleep(1000);
      },
      copy: async () => {
        const rows =
          await sql`COPY (SELECT repeat('x', 9000), pg_sleep(0.01) FROM generate_series(1, 3)) TO STDOUT`.readable();
        await rows.toArray();
      },
      'connect and close': async () => {
        const other = postgres(url, options);
        await other`SELECT 1`;
        await other.end();
      },
    },
  };
};

export const mysql2: Driver = (uri, hasTls) => {
  const options = { uri, multipleStatements: true, ...(hasTls && { ssl: INSECURE }) };
  const pool = mysql.createPool({ ...options, connectionLimit: 2 });
  const locked = async (): Promise<void> => {
    const connection = await pool.getConnection();
    await connection.query("SELECT GET_LOCK('race', 20)");
    await sleep(30);
    await connection.query("SELECT RELEASE_LOCK('race')");
    connection.release();
  };
  return {
    close: () => pool.end(),
    races: {
      slow: () => pool.query('SELECT SLEEP(0.02)'),
      'several statements': () => pool.query('SELECT 1; DO 1; SELECT SLEEP(0.03)'),
      large: () => pool.query("SELECT REPEAT('x', 500), SLEEP(IF(seq = 2000, 0.03, 0)) FROM seq_1_to_4000"),
      'row of two packets': () => pool.query("SELECT REPEAT('x', 17000000); SELECT SLEEP(0.02)"),
      queued: () => times(5, () => pool.query('SELECT SLEEP(0.01)')),
      prepared: () => times(3, () => pool.execute('SELECT SLEEP(?)', [0.01])),
      'after an error': () =>
        fails(pool.query('SELECT 1; SELEC')).then(() => pool.query('SELECT SLEEP(0.02)')),
      'lock wait': () => times(2, locked),
      'connect and close': async () => {
        const connection = await mysql.createConnection(options);
        await connection.ping();
        await connection.end();
      },
    },
  };
};

export const mongodb: Driver = async (url, hasTls) => {
  const options = {
    maxPoolSize: 2,
    ...(hasTls && { tls: true, tlsInsecure: true }),
  } as const;
  const client = await new MongoClient(url, options).connect();
  const rows = client.db().collection('rows');
  const nap = () => client.db('admin').command({ sleep: 1, millis: 20, lock: 'none' });
  await rows.deleteMany();
  await rows.insertMany(Array.from({ length: 2000 }, () => ({ text: 'x'.repeat(500) })));
  return {
    close: () => client.close(),
    races: {
      slow: nap,
      large: () => rows.find().toArray(),
      cursor: () => rows.find().limit(50).batchSize(10).toArray(),
      queued: () => times(5, nap),
      'after an error': () => fails(client.db().command({ unknown: 1 })).then(nap),
      'after an unacknowledged write': () =>
        rows.updateOne({}, { $set: { n: 1 } }, { writeConcern: { w: 0 } }).then(nap),
      'connect and close': async () => (await new MongoClient(url, options).connect()).close(),
    },
  };
};

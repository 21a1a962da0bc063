import fc from 'fast-check';
import { BSON } from 'mongodb';
import { describe, expect, it } from 'vitest';
import {
  DatabaseConnectionTracker,
  type Direction,
} from '../../../../src/interception/waiting/databases/connection-tracker.js';
import { MongoDbProtocol } from '../../../../src/interception/waiting/databases/mongodb.js';
import { findClockUse, pushTriggerIn } from '../../../../src/interception/waiting/databases/statements.js';
import {
  mongoDbMessage,
  mysqlPackets,
  POSTGRES_SSL_REQUEST,
  POSTGRES_STARTUP,
  postgresMessages,
} from './messages.js';

type Step = readonly [Direction, Buffer];
const send = (bytes: Buffer): Step => ['requests', bytes];
const get = (bytes: Buffer): Step => ['replies', bytes];

function following(steps: readonly Step[], statements: string[] = []): DatabaseConnectionTracker {
  const conversation = new DatabaseConnectionTracker((text) => statements.push(text));
  for (const step of steps) conversation.add(...step);
  return conversation;
}

/**
 * Checks that the reader expects a reply from the first byte of the exchange until its last, however the bytes are
 * split.
 */
function expectOwedUntilEnd(start: readonly Step[], exchange: readonly Step[]): void {
  for (const size of [1, 3, 7, 1000]) {
    const conversation = following(start);
    const seen = [conversation.whyActive];
    for (const [direction, bytes] of exchange) {
      for (let at = 0; at < bytes.length; at += size) {
        conversation.add(direction, bytes.subarray(at, at + size));
        seen.push(conversation.whyActive);
      }
    }
    expect(seen).toEqual([null, ...Array(seen.length - 2).fill('owes a reply'), null]);
  }
}

const POSTGRES = [send(POSTGRES_STARTUP), get(postgresMessages('RSKZ'))];

describe("the parser of PostgreSQL's wire protocol", () => {
  it.for([
    ['idle_session_timeout', '200', 'all'],
    ['idle_session_timeout', '0', undefined],
    ['app.tenant', '7', undefined],
  ] as const)('reads the parameters %s and %s of set_config()', ([name, value, reach]) => {
    const statements: string[] = [];
    const values = [name, value].map((text) => `\0\0\0${String.fromCharCode(text.length)}${text}`).join('');
    const parse = postgresMessages('P', 'set\0SELECT set_config($1, $2, false)\0\0\0');
    following(
      [...POSTGRES, send(parse), send(postgresMessages('B', `\0set\0\0\0\0\x02${values}\0\0`))],
      statements,
    );
    expect(statements.map((text) => pushTriggerIn(text)).find(Boolean)?.reach).toBe(reach);
  });

  it.for([
    ['a query with a notice and two results', 'Q', 'NTDCTDCZ'],
    ['a failed query', 'Q', 'EZ'],
    ['a pipeline', 'PBDESBES', '12TDCZ2DCZ'],
    ['an error in a pipeline', 'PBESBES', 'EZ2CZ'],
    ['a cursor without Sync', 'PBDEH', '12TDDs'],
    ['an error without Sync', 'PDH', 'E'],
    ['COPY', 'Q', 'HddcCZ'],
  ])('waits for the end of %s', ([, requests = '', replies = '']) => {
    expectOwedUntilEnd(POSTGRES, [
      send(postgresMessages(requests, 'text')),
      get(postgresMessages(replies, 'x'.repeat(70))),
    ]);
  });

  it('expects nothing for requests that the server discards after an error', () => {
    const failed = [
      ...POSTGRES,
      send(postgresMessages('PH')),
      get(postgresMessages('E')),
      send(postgresMessages('BEH')),
    ];
    expectOwedUntilEnd(failed, [send(postgresMessages('S')), get(postgresMessages('Z'))]);
  });

  it('waits through the TLS request and authentication', () => {
    const steps = [
      send(POSTGRES_SSL_REQUEST),
      get(Buffer.from('S')),
      send(POSTGRES_STARTUP),
      get(postgresMessages('R')),
    ];
    expect(following([...steps, send(postgresMessages('p')), get(postgresMessages('RSK'))]).whyActive).toBe(
      'owes a reply',
    );
    expect(
      following([...steps, send(postgresMessages('p')), get(postgresMessages('RSKZ'))]).whyActive,
    ).toBeNull();
  });

  it('reports a notification as a LISTEN, and goes on tracking replies, also if it is inside one', () => {
    const statements: string[] = [];
    const steps = [...POSTGRES, get(postgresMessages('A')), send(postgresMessages('Q'))];
    expect(following([...steps, get(postgresMessages('CA'))]).whyActive).toBe('owes a reply');
    expect(following([...steps, get(postgresMessages('CAZ'))], statements).whyActive).toBeNull();
    expect(statements.at(-1)).toBe('LISTEN ');
  });

  it('reports statements, and not their parameters', () => {
    const statements: string[] = [];
    following(
      [...POSTGRES, send(postgresMessages('P', 'SELECT $1')), send(postgresMessages('B', 'now() + 1'))],
      statements,
    );
    expect(statements.slice(1)).toEqual(['SELECT $1']);
  });
});

const OK = [0, 0, 0, 2, 0, 0, 0];
const MORE = [0, 252, 1, 1, 0, 10, 0, 0, 0];
const EOF = [0xfe, 0, 0, 2, 0];
const [COLUMN, ROW, ERROR] = [[3, 1, 1, 1], [0], [0xff, 1, 1]];

function mysqlStart(capabilities: number): Step[] {
  const response = Buffer.alloc(32);
  response.writeUInt32LE(capabilities);
  return [get(mysqlPackets(0, [10, 0])), send(mysqlPackets(1, response)), get(mysqlPackets(2, [1, 3], OK))];
}

describe("the parser of MySQL's wire protocol", () => {
  it.for([
    ['rows', 0x03, [[1], COLUMN, EOF, ROW, ROW, EOF]],
    ['several results', 0x03, [MORE, [1], COLUMN, EOF, [0xfe, 0, 0, 10, 0], OK]],
    ['an error among rows', 0x17, [[1], COLUMN, EOF, ROW, ERROR]],
    ['a local file', 0x03, [[0xfb, 97], OK]],
    ['PREPARE', 0x16, [[0, 1, 0, 0, 0, 1, 0, 2, 0], COLUMN, COLUMN, EOF, COLUMN, EOF]],
    ['PING', 0x0e, [OK]],
  ] as const)('waits for the end of %s', ([, command, replies]) => {
    expectOwedUntilEnd(mysqlStart(0), [
      send(mysqlPackets(0, [command, 97])),
      get(mysqlPackets(1, ...replies)),
    ]);
  });

  it('follows results without EOF packets', () => {
    const replies = mysqlPackets(1, [1], COLUMN, ROW, [0xfe, ...MORE.slice(1)], OK);
    expectOwedUntilEnd(mysqlStart(1 << 24), [send(mysqlPackets(0, [0x03])), get(replies)]);
  });

  it('does not take a row of 16 MB for the end of the result', () => {
    const rows = mysqlPackets(1, [1], COLUMN, EOF, Buffer.alloc(0xff_ff_ff, 0xfe), EOF);
    const conversation = following([...mysqlStart(0), send(mysqlPackets(0, [0x03])), get(rows)]);
    expect(conversation.whyActive).toBe('owes a reply');
    conversation.add('replies', mysqlPackets(6, EOF));
    expect(conversation.whyActive).toBeNull();
  });

  it('stops tracking replies after compression or an unknown command', () => {
    expect(following(mysqlStart(1 << 5)).whyActive).toBe('uses compression');
    expect(following([...mysqlStart(0), send(mysqlPackets(0, [0x12]))]).whyActive).toMatch(
      /unknown command 18/,
    );
  });
});

const MONGODB = [send(mongoDbMessage()), get(mongoDbMessage())];

describe("the parser of MongoDB's wire protocol", () => {
  it('waits for the last reply of a stream, and expects no reply to an unacknowledged write', () => {
    expectOwedUntilEnd(
      [...MONGODB, send(mongoDbMessage(2))],
      [send(mongoDbMessage()), get(mongoDbMessage(2)), get(mongoDbMessage())],
    );
  });

  it.for([
    ['the handshake', mongoDbMessage(0, '', 2004), false],
    ["the driver's hello", mongoDbMessage(0, '......hello\0'), false],
    ["the application's hello", mongoDbMessage(0, '......hello\0lsid\0'), true],
    ['a query', mongoDbMessage(0, '......find\0'), true],
  ] as const)('hides the offer to stream heartbeats only from the driver: %s', ([, request, isKept]) => {
    const reply = mongoDbMessage(0, '\x03topologyVersion\0');
    const tracker = following([...MONGODB, send(request)]);
    tracker.add('replies', reply);
    expect([reply.includes('topologyVersion'), tracker.whyActive]).toEqual([isKept, null]);
  });

  it('names the option that ends streamed heartbeats, and stops tracking replies after compression', () => {
    const hello = mongoDbMessage(0, 'topologyVersion\0maxAwaitTimeMS\0');
    expect(following([...MONGODB, send(hello), get(mongoDbMessage(2))]).whyActive).toMatch(
      /serverMonitoringMode=poll/,
    );
    expect(following([...MONGODB, send(mongoDbMessage(0, '', 2012))]).whyActive).toBe('uses compression');
  });
});

describe('a tracked database connection', () => {
  it('takes no other protocol for a database', () => {
    for (const step of [
      send(Buffer.from('GET / HTTP/1.1\r\n\r\n')),
      get(Buffer.from('220 mail\r\n')),
      send(Buffer.of(0)),
    ])
      expect(following([step, send(POSTGRES_STARTUP)]).product).toBeNull();
  });

  it('never counts as idle again after the server has sent bytes that were not asked for', () => {
    const bytes = fc.uint8Array({ minLength: 1, maxLength: 40 }).map((one) => Buffer.from(one));
    const steps = fc.array(fc.tuple(fc.constantFrom('requests', 'replies'), bytes));
    const start = fc.constantFrom<Step[]>(POSTGRES, mysqlStart(0), MONGODB);
    const property = fc.property(
      start,
      bytes,
      steps,
      (first, unasked, rest) => following([...first, get(unasked), ...rest]).whyActive !== null,
    );
    fc.assert(property, { numRuns: 300 });
  });
});

it('the MongoDB parser reports the names of write commands, and nothing from their documents', () => {
  const statements: string[] = [];
  const { requests } = new MongoDbProtocol((statement) => statements.push(statement));
  for (const name of ['find', 'insert', 'findAndModify']) {
    const message = Buffer.concat([Buffer.alloc(21), BSON.serialize({ [name]: 'update' })]);
    message.writeInt32LE(message.length, 0);
    message.writeInt32LE(2013, 12);
    requests.add(message);
  }
  expect(statements).toEqual(['insert', 'findAndModify']);
});

describe('the count of statements', () => {
  const command = (name: string) => send(mongoDbMessage(0, `\0\0\0\0\0\x02${name}\0`));

  it.for([
    ['PostgreSQL', POSTGRES, send(postgresMessages('S')), send(postgresMessages('BE'))],
    ['MySQL', mysqlStart(0), send(mysqlPackets(0, [0x19])), send(mysqlPackets(0, [0x17]))],
    ['MongoDB', MONGODB, command('hello'), command('find')],
  ] as const)(
    'on %s includes a statement without SQL text, but no other request',
    ([, start, other, statement]) => {
      expect(following([...start, other]).statementCount).toBe(0);
      expect(following([...start, other, statement]).statementCount).toBe(1);
    },
  );
});

describe('the analysis of SQL statements', () => {
  it.for([
    'DELETE FROM s WHERE expires <= NOW()',
    "SELECT now() - interval '1 day'",
    'WHERE due < (CURRENT_TIMESTAMP(3))',
    'WHERE now()::date > day',
    'WHERE now() BETWEEN a AND b',
    'WHERE now() NOT BETWEEN a AND b',
    'WHERE a BETWEEN SYMMETRIC now() AND b',
    'SELECT TIMESTAMPDIFF(SECOND, created, NOW())',
    'SELECT extract(epoch from clock_timestamp())',
    '$$NOW',
    'WHERE now()::timestamp(3) without time zone < t',
    "WHERE date_part('epoch', now())::double precision - started > 1",
    "WHERE now() AT TIME ZONE current_setting('TimeZone') > t",
    'WHERE now() AT TIME ZONE (SELECT zone FROM u) > t',
    'WHERE now() AT LOCAL > t',
    'WHERE $1 > NOW ()',
    'WHERE CURRENT_TIMESTAMP ( 3 ) > t',
    'WHERE unix_timestamp() DIV 60 > minute',
    'WHERE (now() AT TIME ZONE u.zone)::date >= day',
    'WHERE t > /* still valid */ now()',
    'WHERE now() -- still valid\n < t',
    "WHERE t < interval '1 day' + now()",
    'WHERE t > timeofday()::timestamptz',
    'WHERE closes > CURRENT_TIME',
    'WHERE closes > localtime',
    "WHERE t > 'now'",
    "WHERE t > timestamp with time zone 'now'",
    "WHERE 'now'::timestamptz < t",
    'WHERE t > pg_catalog.now()',
    'WHERE t > "now"()',
    'WHERE greatest(t, now()) = t',
    "WHERE (now(), interval '0') OVERLAPS (a, b)",
    'WITH n AS (SELECT now() AS x) SELECT 1 FROM leases, n WHERE t > x',
    'WHERE t > (WITH n AS (SELECT now() AS x) SELECT x FROM n)',
    'SELECT 1 FROM leases JOIN (VALUES (now())) n(x) ON x < t',
    "SELECT 1 WHERE expires_at > timezone('utc', now())",
    "SELECT date_trunc('day', coalesce(paid_at, now())) - interval '1 day'",
    'SELECT * FROM t WHERE cast(CURRENT_TIMESTAMP AS date) >= due',
    "DELETE FROM t WHERE at < pg_catalog.timezone(lower('UTC'), (now()))",
    'SELECT CASE WHEN open THEN now() ELSE closed_at END > due FROM t',
    'WHERE due < CASE WHEN closed THEN closed_at ELSE now() END',
    'SELECT t < n FROM leases, now() n',
    'SELECT 1 FROM leases JOIN now() n ON t < n',
  ])("finds a use of the database's clock in %s", (statement) => {
    expect(findClockUse(statement)).not.toBeNull();
  });

  it.for([
    'UPDATE t SET at = now() -- touch',
    'CREATE TABLE t (at timestamp DEFAULT CURRENT_TIMESTAMP)',
    'WHERE a < snow()',
    "UPDATE t SET at = now() AT TIME ZONE current_setting('TimeZone') WHERE n > 1",
    'UPDATE t SET at = now()::timestamp with time zone /* touch */ WHERE n > 1',
    "INSERT INTO t VALUES ('now', 'then')",
    'WITH n AS (SELECT now() AS x) INSERT INTO t SELECT x FROM n',
    'WITH u AS (UPDATE t SET at = now() WHERE n > 1 RETURNING id) SELECT * FROM u',
    "CREATE TABLE t (at timestamp DEFAULT timezone('utc', now()), n int CHECK (n > 0))",
    "INSERT INTO t VALUES (n + 1, date_trunc('day', now()))",
    'UPDATE t SET at = CASE WHEN n > 1 THEN now() ELSE at END WHERE n < 9',
    'INSERT INTO t SELECT id, now() FROM u WHERE n > 1',
  ])("finds no calculation with the database's clock in %s", (statement) => {
    expect(findClockUse(statement)).toBeNull();
  });

  it.for([
    ['/* app */ LISTEN "jobs"', 'own'],
    ['KILL 12', 'open'],
    ['SELECT pg_terminate_backend(1)', 'open'],
    ['DROP DATABASE d WITH (FORCE)', 'open'],
    ['SET GLOBAL wait_timeout = 1', 'all'],
    ["SET idle_session_timeout TO '1s'", 'all'],
    ['SET idle_in_transaction_session_timeout = 0', undefined],
    ['SET innodb_lock_wait_timeout = 5', undefined],
    ["INSERT INTO t VALUES ('to kill a mockingbird', 'listen up')", undefined],
    ["INSERT INTO runs VALUES ('checkout_transaction_timeout')", undefined],
    ["INSERT INTO log VALUES ('done; SET wait_timeout = 5;\nkill 3; pg_terminate_backend(4)')", undefined],
    ['UPDATE settings\nSET transaction_timeout = 5, wait_timeout = 6', undefined],
    ['SELECT id,\nlisten ,\nkill , session_timeout FROM t', undefined],
    ['INSERT INTO t (name, force) VALUES (1, 2) -- ; LISTEN jobs', undefined],
    ["SELECT 'C:\\'; LISTEN jobs", 'own'],
    ["-- it's a comment\nLISTEN jobs", 'own'],
    ['DO $$ BEGIN LISTEN jobs; END $$', 'own'],
    ["SET sql_mode = 'ANSI', @@session.wait_timeout = 5", 'all'],
    ['/*!40101 SET wait_timeout = 5 */', 'all'],
    ["ALTER ROLE app SET transaction_timeout = '5s'", 'all'],
    ["SELECT set_config('idle_session_timeout', '5s', false)", 'all'],
    ["UPDATE pg_settings SET setting = '5000' WHERE name = 'idle_session_timeout'", 'all'],
    ["SELECT set_config('idle_session_timeout', '0', false)", undefined],
    ['user\0app\0options\0-c idle_session_timeout=500\0', 'all'],
    ['user\0app\0idle_in_transaction_session_timeout\x00500\0', 'all'],
    ['user\0app\0database\0wait_timeout_tests\0', undefined],
    ['user\0app\0options\0--idle-session-timeout=500\0', 'all'],
  ])('tells which connections can get unrequested messages after %j', ([statement = '', reach]) => {
    expect(pushTriggerIn(statement)?.reach).toBe(reach);
  });

  it('reads the strings of MySQL with their escapes', () => {
    expect(pushTriggerIn(String.raw`SELECT 'it\'s; KILL 1', "a; KILL 2"`, true)).toBeNull();
    expect(pushTriggerIn(String.raw`SELECT 'it\'s'; KILL 1`, true)?.reach).toBe('open');
  });
});

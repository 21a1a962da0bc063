/** A marker is planted as every kind of secret, and all output is searched for it. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { isSecretName, redactText } from '../../src/base/secrets.js';
import { writeReport } from '../../src/index.js';
import { Config } from '../../src/server/config/config.js';
import { parseConfigFile } from '../../src/server/config/config-file.js';
import { DIRECTIVE_NAMES } from '../../src/server/config/directives.js';
import { logLine } from '../../src/server/redis-server/log-line.js';
import { startStill } from '../kit/testkit/testkit.js';
import { MARKER, WITH_SECRETS } from './commands.js';
import { dial } from './wire.js';

it.each([[[]], [['AUTH login', 'CONFIG setup']]])(
  'keeps secrets out of reports, logs and errors (renamed: %j)',
  async (renamed) => {
    const report = mkdtempSync(join(tmpdir(), 'report-'));
    onTestFinished(() => rmSync(report, { recursive: true }));
    const output: unknown[] = [];
    const config =
      renamed.length > 0 ? { 'rename-command': renamed } : { requirepass: MARKER, masterauth: MARKER };
    const cluster = await startStill({
      masters: 1,
      version: 'valkey-9.1',
      report,
      config,
      onLog: (line) => output.push(line),
    });
    const [master, replica] = cluster.nodes;
    cluster.record({ commands: true, messages: { scope: 'replication' } });
    const faults = [cluster.inject({ delay: 0 }), cluster.delayMessages(1, { scope: 'replication' })];
    await replica.restart();
    await cluster.waitFor('ok');
    await dial(cluster, master)(
      ...WITH_SECRETS,
      ...(renamed.length > 0 ? [`login ${MARKER}`, `setup SET masterauth ${MARKER}`] : []),
    );
    for (const words of WITH_SECRETS) await master.command(...words).catch((error) => output.push(error));
    await master.kill();
    const page = readFileSync(await writeReport(cluster, `cannot reach redis://app:${MARKER}@cache`), 'utf8');
    output.push(
      cluster,
      cluster.events,
      faults.map(({ log }) => log),
    );
    const text = page + cluster.timeline() + inspect(output, { depth: 6, maxArrayLength: null });
    expect(page).toContain('AUTH (redacted)');
    expect(text.match(new RegExp(`${MARKER}.{0,40}`, 'g'))).toBeNull();
  },
);

it('keeps secrets out of errors and reports when arguments are joined to a name', async () => {
  const report = mkdtempSync(join(tmpdir(), 'report-'));
  onTestFinished(() => rmSync(report, { recursive: true }));
  const cluster = await startStill({ masters: 1, replicas: 0, report, hazards: true });
  cluster.record({ commands: true });
  const commands = WITH_SECRETS.flatMap((words) =>
    words.flatMap((_, start) =>
      words
        .slice(start + 1)
        .map((_, more) => words.toSpliced(start, more + 2, words.slice(start, start + more + 2).join(' '))),
    ),
  );
  const leaks: string[] = [];
  const marker = new RegExp(`.{0,80}${MARKER}`, 'gi');
  for (const words of commands) {
    const error = await cluster.nodes[0].command(...words).catch((thrown) => thrown);
    leaks.push(...(inspect(error).match(marker) ?? []));
  }
  await dial(cluster, cluster.nodes[0])(...commands);
  const page = readFileSync(await writeReport(cluster, 'failed'), 'utf8');
  expect(commands.length).toBeGreaterThan(100);
  expect([...leaks, ...((page + cluster.timeline()).match(marker) ?? [])]).toEqual([]);
});

it.each([
  { config: { requirpass: MARKER } },
  { config: { masterauht: MARKER } },
  { config: { primaryauth: MARKER } },
  { config: { requirepass: [MARKER, MARKER] } },
  { config: { user: `app on >${MARKER} ~* +@all nonsense` } },
  { config: { user: `app on ">${MARKER}` } },
  { config: { user: `app on <${MARKER}` } },
  { config: { [`requirepass ${MARKER}`]: '' } },
  { config: `requirepass ${MARKER}` },
  { config: { aclfile: 'users.acl' }, files: { 'users.acl': `user app #${MARKER}` } },
  { host: `redis://app:${MARKER}@` },
  { password: [MARKER] },
  { password: MARKER, config: { requirepass: MARKER } },
])('keeps secrets out of the error for %j', async (options) => {
  const error = await startStill({ masters: 1, replicas: 0, ...options }).catch((thrown) => thrown);
  expect(error.code).toBe('INVALID_ARGUMENT');
  expect(inspect(error)).not.toContain(MARKER);
});

it.each([`requirepass=${MARKER}`, `requirepass "${MARKER}`, `port 1 requirepass ${MARKER}`])(
  'redacts the bad config line %s',
  (line) => {
    expect(() => new Config(parseConfigFile(line))).toThrow(/requirepass \(redacted\)'\)$/);
    expect(redactText(`>>> '${line}'`)).not.toContain(MARKER);
  },
);

it('treats only the four password directives as secrets', () => {
  expect(DIRECTIVE_NAMES.filter(isSecretName).sort()).toEqual([
    'masterauth',
    'requirepass',
    'tls-client-key-file-pass',
    'tls-key-file-pass',
  ]);
});

it('keeps the text of redis.log() on its line', async () => {
  const lines: string[] = [];
  const cluster = await startStill({ masters: 1, replicas: 0, onLog: ({ text }) => lines.push(text) });
  await cluster.nodes[0].command('EVAL', 'redis.log(redis.LOG_WARNING, ARGV[1])', 0, 'ä\r\n\x1b[2J');
  expect(lines.at(-1)).toBe('ä\\r\\n\\x1b[2J');
  const entry = { pid: 1, role: 'M', at: new Date(0), level: 'warning', message: 'a\nb' };
  expect(logLine(entry, { 'log-format': 'legacy', 'log-timestamp-format': 'milliseconds' })).toBe(
    '1:M 0 # a\\nb',
  );
});

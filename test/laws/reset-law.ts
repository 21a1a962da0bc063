/** After reset() no command can tell the deployment from a new one, apart from the time and the clients still connected. */
import assert from 'node:assert/strict';
import { withConnection } from './data.js';
import { membersOf, start } from './run.js';

/** Commands that show a node's state. A release that lacks one of them answers with the same error both times. */
const QUESTIONS = [
  'INFO everything',
  'CONFIG GET *',
  'ACL LIST',
  'ACL LOG',
  'SLOWLOG GET',
  'COMMANDLOG GET 9 large-request',
  'COMMANDLOG GET 9 large-reply',
  'LATENCY LATEST',
  'HOTKEYS GET',
  'FUNCTION LIST',
  'PUBSUB CHANNELS',
  'CLIENT ID',
  'CLUSTER INFO',
  'CLUSTER SLOTS',
  'CLUSTER NODES',
  'CLUSTER GETSLOTMIGRATIONS',
  'CLUSTER MIGRATION STATUS ALL',
  'SENTINEL MASTERS',
  'SENTINEL REPLICAS mymaster',
  'SENTINEL SENTINELS mymaster',
  'SENTINEL CONFIG GET *',
  'SENTINEL DEBUG',
];

/** Fields that change on an idle deployment as time passes: clocks, and counters of heartbeats or their bytes. */
const BY_TIME = new RegExp(
  [
    'uptime|_time|lru_clock|seconds|instantaneous_|active_clients|eventloop_|io_thread_\\d|used_cpu',
    'offset|repl_backlog_histlen|^slave\\d|total_net_|processing_events|avg_pipeline_|_processed|_(ping|replconf)$',
    'cluster_stats_(messages_(p[io]ng_)?(sent|received)|bytes)',
    '^used_memory(?!_lua|_vm|_scripts|_functions)|^allocator_|^mem_|client_recent_|reply_buffer_',
  ].join('|'),
);

/** Fields that count the clients that stay connected, and what they have subscribed to, watch or wait for. */
const OF_CLIENTS =
  /PUBSUB CHANNELS|: ((connected|blocked|pubsub|tracking|watching)_clients|clients_in_timeout_table|total_(blocking|watched)_keys|pubsub(shard)?_(channels|patterns)|tracking_total_prefixes):/;

const SENTINEL_TIMES = /(?:last-[a-z-]+|info-refresh|role-reported-time|slave-repl-offset),\d+/g;

const fresh = new Map();

export function resetLaw(run) {
  let hasKeptClients = false;
  return async (step, next) => {
    if (step.call !== 'reset') return await next();
    // Odd steps reset with the clients connected.
    const keepsClients = step.on % 2 === 1;
    if (!keepsClients) run.disconnect();
    await run.handle.kit.time.settle();
    const outcome = await next();
    assert.ifError(outcome.error);
    assert.equal(run.handle.problem('ok'), null);
    // As `await using` would, at the end of a test that called reset().
    for (const move of run.moves) await move[Symbol.asyncDispose]();
    hasKeptClients ||= keepsClients;
    const [actual, expected] = [await observe(run.handle), await observeFresh(run.setup)];
    // Clients that stayed connected have used up client ids, so CLIENT ID may differ.
    const onlyIn = (one, other, sign) =>
      [...one]
        .filter((line) => !other.has(line) && !(hasKeptClients && line.includes('CLIENT ID')))
        .filter((line) => !(keepsClients && OF_CLIENTS.test(line)))
        .map((line) => `${sign} ${line}`);
    const differences = [...onlyIn(actual, expected, '+'), ...onlyIn(expected, actual, '-')];
    assert(
      differences.length === 0,
      `reset() left a trace:\n${differences.map((line) => line.slice(0, 300)).join('\n')}`,
    );
    return outcome;
  };
}

/** Observes a second, new deployment, because the observing commands leave traces themselves. */
async function observeFresh(given) {
  // The seed decides how many heartbeats the Sentinels have sent when they are ready.
  const setup = { ...given, seed: given.topology === 'sentinel' ? given.seed : 1, clock: 'manual' };
  const key = JSON.stringify(setup);
  if (!fresh.has(key)) {
    const handle = await start(setup);
    fresh.set(key, await observe(handle).finally(() => handle.stop()));
  }
  return fresh.get(key);
}

/** Lines without ports and random ids. */
async function observe(handle): Promise<Set<string>> {
  const nodes = membersOf(handle);
  // A replica rewrites its AOF after its first synchronization.
  if (nodes[0].process.node.config.values.appendonly) await handle.advance(200);
  const names = new Map(
    nodes.flatMap(({ id, port, busPort }, index) =>
      [id, port, busPort].map((word) => [String(word), `<${index}>`]),
    ),
  );
  const anonymous = (text: string) =>
    text.replace(
      /\b(?!0{40})[0-9a-f]{40}\b|(?<=(?:port"?[:,=]|\.1"?[:, ]|@))\d{4,5}\b/g,
      (word) => names.get(word) ?? (word.length === 40 ? '<id>' : word),
    );
  const { faults, natMap, counters } = handle;
  const lines = new Set([
    anonymous(
      JSON.stringify([
        faults.length,
        natMap,
        counters.byCommand,
        handle.lostWrites().length,
        nodes.map(({ zone }) => zone),
      ]),
    ),
  ]);
  for (const [index, node] of nodes.entries()) {
    await withConnection(handle, node, async (ask) => {
      for (const question of QUESTIONS) {
        const reply = await ask(...question.split(' '));
        for (const line of linesOf(question, anonymous(String(reply))))
          lines.add(`${index} ${question}: ${line}`);
      }
    });
  }
  return lines;
}

function linesOf(question: string, reply: string): string[] {
  if (question === 'CLUSTER NODES')
    return reply.split('\n').map((line) => line.split(' ').toSpliced(4, 2).join(' '));
  if (question.startsWith('SENTINEL')) return [reply.replace(SENTINEL_TIMES, '')];
  return question.includes('INFO')
    ? reply.split('\r\n').filter((line) => !BY_TIME.test(line.split(':')[0]))
    : [reply];
}

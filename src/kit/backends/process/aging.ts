/** Ages the data of real servers without moving their clocks: TTLs decrease, and pending stream entries have been idle for longer. */
import { realNowMs } from '../../../runtime/natives.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { sleepInRealTime, withRealTimeout } from './real-time.js';
import type { CommandConnection } from './server-commands.js';
import type { ServerProcess } from './server-process.js';

/**
 * The TTL that advance() gives to keys and hash fields whose time has run out. The server then expires them
 * itself, and publishes the usual events.
 */
const LAST_TTL_MS = 2;
/** Keys per script call, which keeps each call short on a server that others use too. */
const BATCH = 500;
/** How long to wait for the expiry cycle, for replicas and for subscribers. */
const CATCH_UP_MS = 1000;

/**
 * A Lua script that shortens TTLs and ages pending stream entries. ARGV: milliseconds, '1' if hash fields can
 * have TTLs, then keys. Keys that the user may not write are skipped. Returns { key, deadline, fields that
 * remain or -1 for the whole key } for everything that is about to expire.
 */
const AGE = `
local by, hasFieldTtls, due = tonumber(ARGV[1]), ARGV[2] == '1', {}
local function text(number) return string.format('%.0f', number) end
local function ageFields(key)
  local names, expired = redis.call('HKEYS', key), 0
  for _, name in ipairs(names) do
    local at = redis.call('HPEXPIRETIME', key, 'FIELDS', 1, name)[1]
    if at > 0 and redis.call('HPTTL', key, 'FIELDS', 1, name)[1] - by > ${LAST_TTL_MS} then
      redis.call('HPEXPIREAT', key, text(at - by), 'FIELDS', 1, name)
    elseif at > 0 then
      redis.call('HPEXPIRE', key, ${LAST_TTL_MS}, 'FIELDS', 1, name)
      expired = expired + 1
    end
  end
  if expired > 0 then due[#due + 1] = { key, 0, #names - expired } end
end
local function agePending(key)
  for _, group in ipairs(redis.call('XINFO', 'GROUPS', key)) do
    for _, entry in ipairs(redis.call('XPENDING', key, group[2], '-', '+', group[6])) do
      local id, consumer, idle = entry[1], entry[2], entry[3]
      -- XCLAIM would drop a deleted entry from the list, and give a released one an owner.
      if idle >= 0 and #redis.call('XRANGE', key, id, id) > 0 then
        redis.call('XCLAIM', key, group[2], consumer, 0, id, 'IDLE', text(idle + by), 'JUSTID')
      end
    end
  end
end
local function age(key)
  local kind = redis.call('TYPE', key).ok
  if kind == 'stream' then agePending(key) elseif kind == 'hash' and hasFieldTtls then ageFields(key) end
  local at = redis.call('PEXPIRETIME', key)
  if at > 0 and redis.call('PTTL', key) - by > ${LAST_TTL_MS} then
    -- Lua's numbers are not exact beyond that, some 285,000 years from now.
    if at < 2 ^ 53 then redis.call('PEXPIREAT', key, text(at - by)) end
  elseif at > 0 then
    redis.call('PEXPIRE', key, ${LAST_TTL_MS})
    due[#due + 1] = { key, at, -1 }
  end
end
for index = 3, #ARGV do
  if redis.acl_check_cmd('PEXPIRE', ARGV[index], '1') then age(ARGV[index]) end
end
return due
`;
/** A Lua script that tests for hash field TTLs. Its flags make a server that accepts no writes reject it. */
const PROBE =
  "#!lua flags=allow-oom\nreturn pcall(redis.acl_check_cmd, 'HPTTL', 'key', 'FIELDS', '1', 'field') and 1 or 0";

type Due = [key: ByteString, deadlineMs: number, remainingFields: number];

/**
 * Ages the data of all masters by `byMs`.
 * @throws RedisTestClusterError COMMAND_FAILED, before any change, if a master does not allow scripts, writes
 * or SCAN.
 */
export async function ageData(servers: readonly ServerProcess[], byMs: number): Promise<void> {
  const nodes = servers.map(({ node }) => node);
  const masters = servers.filter(({ node }) => !node.isReplica);
  const jobs = await Promise.all(
    masters.flatMap(({ control, filledDatabases }) =>
      filledDatabases.map((database) => prepare(control, database, byMs)),
    ),
  );
  for (const { relay } of nodes) relay.observers.isRewritingTtls = true;
  try {
    await Promise.all(jobs.map((job) => job()));
    await Promise.all(masters.map(untilReplicated));
    await withRealTimeout(CATCH_UP_MS, Promise.all(nodes.map(({ relay }) => relay.drainNotifications())));
  } finally {
    for (const { relay } of nodes) relay.observers.isRewritingTtls = false;
  }
}

async function prepare(
  control: CommandConnection,
  database: number,
  byMs: number,
): Promise<() => Promise<void>> {
  const [[hasFieldTtls], keys] = await Promise.all([
    control.runAll([['EVAL', PROBE, '0']]),
    control.keyNames(database),
  ]);
  const calls: ByteString[][] = [];
  for (let first = 0; first < keys.length; first += BATCH)
    calls.push(['EVAL', AGE, '0', String(byMs), String(hasFieldTtls), ...keys.slice(first, first + BATCH)]);
  return async () =>
    await untilExpired(control, database, ((await control.runAll(calls, database)) as Due[][]).flat());
}

/**
 * Waits until the due keys and hash fields are gone. Reading a key expires it, while fields wait for the
 * server's next expiry cycle.
 */
async function untilExpired(control: CommandConnection, database: number, all: Due[]): Promise<void> {
  const endMs = realNowMs() + CATCH_UP_MS;
  let due = all.sort((one, other) => one[1] - other[1]);
  while (due.length > 0 && realNowMs() < endMs) {
    await sleepInRealTime(2 * LAST_TTL_MS);
    const sizes = await control.runAll(
      due.map(([key, , fields]) => [fields < 0 ? 'TYPE' : 'HLEN', key]),
      database,
    );
    due = due.filter(([, , fields], index) => fields >= 0 && Number(sizes[index]) > fields);
  }
}

async function untilReplicated({ control, node }: ServerProcess): Promise<void> {
  const replicas = node.view.info.match(/state=online/g)?.length ?? 0;
  if (replicas > 0) await control.run('WAIT', String(replicas), String(CATCH_UP_MS));
}

/**
 * advance() cannot move a real server's clock, and shortens its TTLs instead. Returns why a test would notice
 * the difference, such as "a client is blocked in BLPOP"; null if it would not.
 */
export function whyDataCannotAge({ node, config }: ServerProcess): string | null {
  const { relay, view } = node;
  const { blockingCommand, observers } = relay;
  if (blockingCommand !== undefined) return `a client is blocked in ${blockingCommand.toUpperCase()}`;
  if (view.keys.size > 0) return 'a slot is being migrated';
  if (config.values.timeout > 0 && [...relay.sessions.values()].some(({ isIntercepted }) => isIntercepted))
    return 'the timeout directive would disconnect idle clients';
  const hasTtls = /(?:expires|subexpiry|volatile_items)=[1-9]/.test(view.info);
  return observers.ofClock ?? (hasTtls ? observers.ofKeyChanges : null);
}

// @ts-nocheck: it runs in a project that has the installed package.
/** Reads and writes data in the same way on the nodes and on the real server. */

/** TTLs are compared in this unit, which is far longer than a file may take. */
const TTL_UNIT_S = 600;

const READERS = {
  string: (server, key) => server.command('GET', key),
  list: (server, key) => server.command('LRANGE', key, 0, -1),
  hash: (server, key) => server.command('HGETALL', key),
  zset: (server, key) => server.command('ZRANGE', key, 0, -1, 'WITHSCORES'),
  // Ids depend on the date. The count of consumers depends on the release.
  stream: async (server, key) => [
    ...(await server.command('XRANGE', key, '-', '+')).map(([, fields]) => fields),
    ...(await server.command('XINFO', 'GROUPS', key)).map(([, name, , , , pending]) => `${name}:${pending}`),
  ],
};

async function readDatabase(server, prefix) {
  const lines = [];
  // A plain KEYS would make a hook that deletes all keys by name look like a cleanup by pattern.
  for (const key of await server.command('EVAL', "return redis.call('KEYS', '*')", 0)) {
    // services.cjs checks its own keys.
    if (key.startsWith('service:')) continue;
    const value = await READERS[await server.command('TYPE', key)](server, key);
    const ttl = await server.command('TTL', key);
    lines.push(
      `${prefix}${key}=${value}${ttl < 0 ? '' : ` (TTL ${Math.round(ttl / TTL_UNIT_S) * TTL_UNIT_S})`}`,
    );
  }
  return lines;
}

/** @returns {Promise<string[]>} one line for each key of these servers. */
exports.readData = async (servers, hasSecondDatabase) => {
  const lines = [];
  for (const server of servers) {
    lines.push(...(await readDatabase(server, '')));
    if (!hasSecondDatabase) continue;
    await server.command('SELECT', 1);
    lines.push(...(await readDatabase(server, 'db1 ')));
    await server.command('SELECT', 0);
  }
  return lines.sort();
};

/**
 * A write is a command, commands of one transaction with `; ` between them, `advance SECONDS`, or
 * `sweep PATTERN`, which deletes the keys that KEYS finds.
 * @returns {Promise<string[]>} the codes of the error replies.
 */
exports.sendWrites = async (writes, { command, transaction, advance, keys }) => {
  const errors = [];
  for (const write of writes) {
    const commands = write.split('; ').map((line) => line.split(' '));
    const [[name, ...args]] = commands;
    if (name === 'advance') await advance(Number(args[0]));
    else if (name === 'sweep') for (const key of await keys(args[0])) await command('DEL', key);
    else if (commands.length > 1) await transaction(commands);
    else await command(name, ...args).catch((error) => errors.push(error.message.split(' ')[0]));
  }
  return errors;
};

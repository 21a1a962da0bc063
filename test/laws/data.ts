/** Data of every type: how to write it, and how a client reads it back. */
import { CommandClient } from '../../src/kit/components/nodes/command-client.js';

/** Hash tags whose slots are on three different masters of three. */
export const HASH_TAGS = ['a', 'b', 'c'];

const many = (make: (index: number) => string) =>
  Array.from({ length: 140 }, (_, index) => make(index)).join(' ');

/** `K` is the key. A release refuses the commands that it lacks. */
export const WRITES = {
  string: ['SET K größe'],
  counter: ['INCRBY K 7'],
  bitmap: ['SETBIT K 900 1'],
  hyperloglog: ['PFADD K x y z'],
  list: ['RPUSH K a 1 b'],
  longList: [`RPUSH K ${many((index) => 'x'.repeat(index + 1))}`],
  intset: ['SADD K 1 2 70000'],
  set: ['SADD K a b 3'],
  zset: ['ZADD K 1.5 a -inf b'],
  largeZset: [`ZADD K ${many((index) => `${index} m${index}`)}`],
  geo: ['GEOADD K 13.4 52.5 berlin'],
  hash: ['HSET K f v n 1'],
  fieldTtl: ['HSET K f v g w', 'HEXPIRE K 3000 FIELDS 1 f'],
  largeFieldTtl: [`HSET K f ${'v'.repeat(100)} g w`, 'HEXPIRE K 3000 FIELDS 2 f g'],
  stream: ['XADD K 1-1 f v', 'XADD K 2-1 f w', 'XDEL K 1-1'],
  group: ['XADD K 1-1 f v', 'XGROUP CREATE K g 0', 'XREADGROUP GROUP g c STREAMS K >'],
  nacked: [
    'XADD K 1-1 f v',
    'XGROUP CREATE K g 0',
    'XREADGROUP GROUP g c STREAMS K >',
    'XNACK K g FAIL IDS 1 1-1',
  ],
  vectorset: ['VADD K VALUES 2 1 0.5 e'],
  array: ['ARSET K 5 v', 'ARSET K 100000 w'],
};

/** The commands that read a key, by the reply of TYPE. */
const READS = {
  string: ['GET K'],
  list: ['LRANGE K 0 -1'],
  set: ['SMEMBERS K'],
  zset: ['ZRANGE K 0 -1 WITHSCORES'],
  hash: ['HLEN K', 'HMGET K f g n', 'HPTTL K FIELDS 2 f g'],
  stream: ['XRANGE K - +', 'XPENDING K g - + 10'],
  vectorset: ['VCARD K', 'VEMB K e'],
  array: ['ARGET K 5', 'ARGET K 100000'],
};

const wordsOf = (line: string, key: string) => line.split(' ').map((word) => (word === 'K' ? key : word));

export const functionLibrary = (name: string) =>
  `#!lua name=${name}\nredis.register_function('${name}', function() return 1 end)`;

const ownerOf = (handle, key: string) => handle.kit.nodes.nodeForKey(key);

/** Runs `work` on a new connection. Error replies are returned as errors. */
export async function withConnection(handle, node, work) {
  const client = new CommandClient(node.backendNode, handle.kit.clockController);
  try {
    return await work((...words) => client.run(words).catch((error) => error));
  } finally {
    client.close();
  }
}

/** Sends commands for one key, following ASK as a client does. */
export async function sendForKey(handle, db: number, key: string, lines: string[]) {
  const send = (node, isAsking: boolean) =>
    withConnection(handle, node, async (run) => {
      if (db !== 0) await run('SELECT', db);
      const replies: unknown[] = [];
      for (const line of lines) {
        if (isAsking) await run('ASKING');
        replies.push(await run(...wordsOf(line, key)));
      }
      return replies;
    });
  const owner = ownerOf(handle, key);
  const replies = await send(owner, false);
  const slot = /^ASK (\d+)/.exec(replies[0]?.message)?.[1];
  if (slot === undefined) return replies;
  const { id } = owner.backendNode.node.cluster.state.slots.migratingTo.get(Number(slot));
  const target = handle.nodes.find((node) => node.id === id);
  return target === undefined ? replies : await send(target, true);
}

/** What clients read of these keys (`db name`), with TTLs and idle times. Null if one of them is not served. */
export async function readKeys(handle, keys: Iterable<string>) {
  const content = {};
  for (const entry of keys) {
    const [db, key] = entry.split(' ');
    const [type] = await sendForKey(handle, Number(db), key, ['TYPE K']);
    if (type instanceof Error) return null;
    if (type === 'none') continue;
    const replies = await sendForKey(handle, Number(db), key, ['PTTL K', ...READS[type]]);
    if (type === 'set') replies[1].sort();
    if (type === 'zset') replies[1] = replies[1].map((item) => Number(item) || item);
    // HLEN counts expired fields until they are deleted, but they are no longer data.
    if (type === 'hash' && replies[1] <= 3) replies[1] = replies[2].filter((value) => value !== null).length;
    if (type === 'hash' && replies[1] === 0) continue;
    // A release without HPTTL has no field with a TTL.
    if (type === 'hash' && !replies[3].some?.((ttl) => ttl >= 0)) replies.pop();
    content[entry] = [type, ...replies.filter((reply) => !(reply instanceof Error))];
  }
  return content;
}

/** The names of the libraries on the master of each tag. */
export async function readLibraries(handle) {
  const names: string[][] = [];
  for (const tag of HASH_TAGS) {
    const owner = ownerOf(handle, tag);
    const list =
      owner.version === '6.2' ? [] : await withConnection(handle, owner, (run) => run('FUNCTION', 'LIST'));
    names.push(list.map((entry) => entry[1]).sort());
  }
  return names;
}

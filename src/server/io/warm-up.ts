/**
 * Loads the code that a request needs before its start time is taken. A command computes TTLs from that time,
 * so loading code during the command would shorten the TTLs.
 */

import { realNowMs } from '../../runtime/natives.js';
import type { Node } from '../node/node.js';
import type { RedisVersion } from '../releases/releases.js';
import { asBuffer } from '../resp/byte-string.js';
import { piecesToBytes } from '../resp/pieces.js';
import { requestPieces } from '../resp/request-encoder.js';
import { Random } from '../time/random.js';
import { VirtualClock } from '../time/virtual-clock.js';
import { MemoryStorage } from '../virtual-network/memory-storage.js';
import { Network } from '../virtual-network/network.js';
import { NodeProcess } from '../virtual-network/node-process.js';
import type { ClockController } from './clock-controller.js';
import { luaEngine } from './lua-interpreter.js';
import { commandNamesIn } from './request-names.js';

/**
 * Commands that are run only to load the code that they need. They run once, on a temporary node.
 */
type Rehearsal = readonly (readonly string[])[];

const words = (lines: string): Rehearsal => lines.split('; ').map((line) => line.split(' '));

const SCRIPTS: Rehearsal = [
  [
    'EVAL',
    "redis.call('SET', KEYS[1], ARGV[1], 'PX', 1000) return {redis.call('GET', KEYS[1]), redis.call('PTTL', KEYS[1])}",
    '1',
    'lock',
    'owner',
  ],
];
const FUNCTIONS: Rehearsal = [
  ['FUNCTION', 'LOAD', "#!lua name=library\nredis.register_function('one', function() return 1 end)"],
  ['FCALL', 'one', '0'],
];
const PAYLOADS = words('RPUSH dumped item; DUMP dumped');
const FLOATS = words('INCRBYFLOAT float 0.1; ZADD scores 0.1 member; ZSCORE scores member');

const REHEARSALS = new Map<string, readonly Rehearsal[]>(
  Object.entries({
    'eval evalsha eval_ro evalsha_ro script': [SCRIPTS],
    'function fcall fcall_ro': [SCRIPTS, FUNCTIONS],
    'dump restore restore-asking migrate': [PAYLOADS],
    'incrbyfloat hincrbyfloat increx': [FLOATS],
  }).flatMap(([names, rehearsals]) => names.split(' ').map((name) => [name, rehearsals] as const)),
);

/** The commands that clients send first, and those of locks, caches and queues. */
const EVERYDAY: Rehearsal = [
  ...words(
    'HELLO 2; CLIENT SETNAME client; SELECT 0; INFO; PING; SET key 1 PX 1000 NX; GET key; INCR key; PEXPIRE key 1000; EXISTS key; KEYS *; DEL key; ' +
      'MULTI; HSET hash field 1; HGETALL hash; SADD set member; LPUSH list item; EXEC; BRPOPLPUSH list other 1; XADD stream * field 1; PUBLISH channel message',
  ),
  [
    'EVAL',
    'return {cjson.encode(cjson.decode(ARGV[1])), cmsgpack.unpack(cmsgpack.pack(1))}',
    '0',
    '{"a":[1]}',
  ],
];

const ALL_GROUPS = words('COMMAND COUNT');
/** How many nodes get a Lua state in advance, at a few milliseconds each. The others get theirs with their first script. */
const MAX_LUA_STATES = 16;

/** Finds the command names in a script's redis.call(), also under aliases such as rcall. */
const CALL_IN_SCRIPT = /call\s*\(\s*['"]([a-z][\w.-]*)/gi;
const HAS_SOURCE = new Set(['eval', 'eval_ro', 'script', 'function']);

const rehearsed = new Set<Rehearsal>();

/**
 * Creates the callback that loads a request's code before the request runs. It does nothing with a manual
 * clock, which stands still while code loads.
 */
export function createRequestPreloader(
  clockController: ClockController,
): (request: Uint8Array, node: Node) => void {
  return (request, node) => {
    if (clockController.mode !== 'manual') attempt(() => loadFor(request, node));
  };
}

/**
 * Loads the core commands and Lua in advance, for a process dedicated to nodes.
 * @param nodes up to MAX_LUA_STATES of them get Lua states.
 */
export function warmUpFully(version: RedisVersion, nodes: readonly Node[] = []): void {
  warmUpWith([SCRIPTS, FUNCTIONS, PAYLOADS, FLOATS, EVERYDAY, ALL_GROUPS], version, nodes);
}

/**
 * Loads only the code that most test suites use, at less than half the cost of warmUpFully(). The nodes load
 * the rest on demand, through createRequestPreloader().
 */
export function warmUpForSuite(version: RedisVersion, nodes: readonly Node[]): void {
  warmUpWith([SCRIPTS, FLOATS, EVERYDAY], version, nodes);
}

function warmUpWith(rehearsals: readonly Rehearsal[], version: RedisVersion, nodes: readonly Node[]): void {
  attempt(() => {
    rehearse(rehearsals, version);
    for (const node of nodes.slice(0, MAX_LUA_STATES)) node.scripting?.warmUp();
  });
}

function attempt(load: () => void): void {
  try {
    load();
  } catch {
    // If loading fails, the command that needs the code fails in the same way, and its node reports that.
  }
}

function loadFor(request: Uint8Array, node: Node): void {
  let hasSource = false;
  for (const name of commandNamesIn(request)) {
    loadCommand(name, node);
    hasSource ||= HAS_SOURCE.has(name);
  }
  if (!hasSource) return;
  for (const [, name = ''] of asBuffer(request).toString('latin1').matchAll(CALL_IN_SCRIPT))
    loadCommand(name.toLowerCase(), node);
}

function loadCommand(name: string, { commands, scripting }: Node): void {
  // Looking the command up loads the code of its group.
  if (commands.get(name) === undefined) return;
  const rehearsals = REHEARSALS.get(name);
  if (rehearsals === undefined) return;
  rehearse(rehearsals, commands.version);
  if (rehearsals.at(-1) === SCRIPTS) scripting?.warmUp();
}

function rehearse(rehearsals: readonly Rehearsal[], version: RedisVersion): void {
  const due = rehearsals.filter((rehearsal) => !rehearsed.has(rehearsal));
  if (due.length === 0) return;
  for (const rehearsal of due) rehearsed.add(rehearsal);
  const nothing = (): void => undefined;
  const scratch = new NodeProcess(
    new Network(new VirtualClock(realNowMs())),
    new Random(1),
    {
      name: 'scratch',
      ip: '127.0.0.1',
      port: 6379,
      busPort: 0,
      version,
      config: { 'cluster-enabled': 'no', save: '' },
      storage: new MemoryStorage(),
      scripting: { engine: luaEngine, realNowMs, later: null },
    },
    { onEvent: nothing, onLog: nothing },
  );
  scratch.start();
  const session = scratch.acceptClient({
    remoteAddress: '127.0.0.1:0',
    localAddress: '127.0.0.1:0',
    write: nothing,
    end: nothing,
    destroy: nothing,
  });
  const request = piecesToBytes(due.flat().flatMap((argv) => requestPieces(argv)));
  scratch.deliver(() => session.receive(request), session);
  scratch.kill();
}

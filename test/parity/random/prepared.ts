/** Known data of each type, and arguments that fit it: with random ones, many options never find anything to work on. */
import type { CommandGroup } from '../../../src/server/commands/command-metadata.js';
import { createDumpPayload } from '../../../src/server/rdb/dump-payload.js';

interface Prepared {
  /** Commands that fill the key `K`, separated by semicolons. */
  readonly fill: string;
  /** Values by the name of the argument, or of the command and the argument; alternatives are separated by spaces. */
  readonly words?: Readonly<Record<string, string>>;
}

const BOUNDS = { min: '0 1 -inf - [a', max: '2 9 +inf + [c' };
const FAR = '5000000000';

const PREPARED: Partial<Record<CommandGroup, Prepared>> = {
  string: { fill: 'SET K 10', words: { lowerbound: '0 12', upperbound: '12 99' } },
  bitmap: { fill: 'SET K aK', words: { value: '0 1', bit: '0 1', encoding: 'u8 i5' } },
  hyperloglog: { fill: 'PFADD K a K', words: { subcommand: 'ENCODING GETREG' } },
  list: { fill: 'RPUSH K a b c a b', words: { len: '0 4' } },
  set: { fill: 'SADD K a b c K' },
  hash: { fill: `HSET K a 1 b 2 c 3; HEXPIREAT K ${FAR} FIELDS 1 a` },
  'sorted-set': {
    fill: 'ZADD K 1 a 2 b 3 c',
    words: { ...BOUNDS, start: `${BOUNDS.min} 2 +`, stop: `${BOUNDS.max} 0 -` },
  },
  geo: {
    fill: 'GEOADD K 1.1 1.3 a 2.1 1.6 b 1.8 2.3 c',
    words: { radius: '300 300000', width: '500 500000', height: '500 500000' },
  },
  array: { fill: 'ARINSERT K a 10 b 2.5 7; ARSET K 9 A', words: { pattern: 'a [ab]' } },
  stream: {
    // Idle times far apart, so that both servers claim in the same order.
    fill: 'XADD K 1 f v; XADD K 2 f v; XADD K 3 f v; XADD K 4 f v; XGROUP CREATE K g1 3; XCLAIM K g1 alice 0 1 FORCE IDLE 5000000; XCLAIM K g1 alice 0 2 FORCE IDLE 9000000',
    words: {
      group: 'g1',
      groupname: 'g1',
      'xgroup|create groupname': 'g2',
      consumername: 'alice bob',
      entries_added: '9',
      max_deleted_entry_id: '1',
      'xgroup|create group': 'g2',
      consumer: 'alice bob',
      id: '1 2 3',
      'xadd id': '5 6-*',
      'xreadgroup id': '> > 0',
      'stream-id': '1',
      lastid: '3',
      'xtrim count': '0 9',
      threshold: '0 2 9',
      milliseconds: '1',
      ms: '7000000',
      'unix-time-milliseconds': '1000',
      'min-idle-time': '0 1000000 99000000',
      'last-id': '9',
      'entries-added': '9',
      'max-deleted-id': '1',
      end: '+ 3',
      duration: '1000',
      'idmp-duration': '1000',
    },
  },
  generic: {
    fill: 'RPUSH K 3 1 2',
    words: {
      ttl: '0',
      'serialized-value': Buffer.from(createDumpPayload('a', 9)).toString('latin1'),
      'destination-db': '0 1',
      db: '0 1',
      'by-pattern': 'nosort',
      'get-pattern': '#',
      pattern: '#',
    },
  },
};

const DIGESTS = 'd0698444ed39c832 0000000000000000';
const COMMON: Readonly<Record<string, string>> = {
  seconds: '100000 9000000000',
  milliseconds: '100000000 9000000000000',
  'unix-time-seconds': '4000000000 6000000000',
  'unix-time-milliseconds': '4000000000000 6000000000000',
  'ifdeq-digest': DIGESTS,
  'ifdne-digest': DIGESTS,
  // Redis 6.2 rounds 0.001 down to no timeout.
  timeout: '0.002',
  cursor: '0',
  // How far a smaller count gets in a hash table is not defined.
  'hscan count': '1000',
  'sscan count': '1000',
  pattern: '*',
  start: '0 1',
  end: '3 9',
  offset: '0 1',
};

/** The first key gets a TTL, the second has none, and the third is missing. */
export function setUpCommands(group: CommandGroup, keys: readonly string[]): string[][] {
  const lines = PREPARED[group]?.fill.split('; ') ?? [];
  return [
    ['DEL', ...keys],
    ...keys.slice(0, 2).flatMap((key) => lines.map((line) => line.replace(/K\b/g, key).split(' '))),
    ['EXPIREAT', keys[0] as string, FAR],
  ];
}

export function fittingValues(group: CommandGroup, command: string, name: string, isText: boolean): string[] {
  const words = { ...COMMON, ...PREPARED[group]?.words };
  return (words[`${command} ${name}`] ?? words[name] ?? (isText ? 'a b 10' : '1 2 3')).split(' ');
}

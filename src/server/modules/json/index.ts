/** The commands of the JSON module. https://redis.io/docs/latest/develop/data-types/json/ */
import type { Command, CommandHandler } from '../../commands/command.js';
import { allKeys, oneKey } from '../../commands/key-specs.js';
import { moduleCategory } from '../../commands/known-module.js';
import type { ModuleCode } from '../../commands/redis-module.js';
import { ErrorReply } from '../../resp/reply.js';
import { arrappend, arrinsert, arrpop, arrtrim } from './arrays.js';
import { JsonError } from './errors.js';
import { jsonType } from './json-value.js';
import {
  arrindex,
  arrlen,
  jsonDebug,
  jsonGet,
  jsonMget,
  jsonResp,
  jsonStrlen,
  jsonTypeCommand,
  objkeys,
  objlen,
} from './read.js';
import { jsonClear, jsonDel } from './remove.js';
import { numincrby, nummultby, numpowby, strappend, toggle } from './scalars.js';
import { jsonMerge, jsonMset, jsonSet } from './set.js';

type Access = Pick<Command, 'flags' | 'aclCategories' | 'keySpecs'>;

const READS: Access = {
  flags: ['readonly', 'module'],
  aclCategories: ['read', moduleCategory('json')],
  keySpecs: [oneKey(1, 'RO')],
};
const WRITES: Access = {
  flags: ['write', 'module'],
  aclCategories: ['write', moduleCategory('json')],
  keySpecs: [oneKey(1, 'RW')],
};
const GROWS: Access = { ...WRITES, flags: ['write', 'denyoom', 'module'] };
/** Redis declares only the first key of JSON.MGET, and none of JSON.DEBUG. */
const READS_MANY: Access = {
  ...READS,
  keySpecs: [{ ...oneKey(1, 'RO'), notes: 'The key containing the JSON document' }],
};

type Row = readonly [
  name: string,
  arity: number,
  access: Access,
  run: CommandHandler,
  argumentDocs: string,
  summary: string,
];

const ROWS: readonly Row[] = [
  ['arrappend', -3, GROWS, arrappend, 'key:key#0 path value*', 'Appends values to the arrays at a path.'],
  [
    'arrindex',
    -4,
    READS,
    arrindex,
    'key:key#0 path value range(start:int stop:int?)?',
    'Finds a value in the arrays at a path.',
  ],
  [
    'arrinsert',
    -5,
    GROWS,
    arrinsert,
    'key:key#0 path index:int value*',
    'Inserts values into the arrays at a path.',
  ],
  ['arrlen', -2, READS, arrlen, 'key:key#0 path?', 'Returns the lengths of the arrays at a path.'],
  [
    'arrpop',
    -2,
    WRITES,
    arrpop,
    'key:key#0 path? index:int?',
    'Removes and returns an element of the arrays at a path.',
  ],
  [
    'arrtrim',
    5,
    WRITES,
    arrtrim,
    'key:key#0 path start:int stop:int',
    'Trims the arrays at a path to a range.',
  ],
  ['clear', -2, WRITES, jsonClear, 'key:key#0 path?', 'Empties arrays and objects, and sets numbers to 0.'],
  [
    'debug',
    -2,
    { ...READS, keySpecs: [] },
    jsonDebug,
    'subcommand key? path?',
    'Reports the memory that values take.',
  ],
  ['del', -2, WRITES, jsonDel, 'key:key#0 path?', 'Deletes the values at a path.'],
  ['forget', -2, WRITES, jsonDel, 'key:key#0 path?', 'Another name for JSON.DEL.'],
  [
    'get',
    -2,
    READS,
    jsonGet,
    'key:key#0 INDENT>indent? NEWLINE>newline? SPACE>space? path?*',
    'Returns the values at paths as JSON text.',
  ],
  ['merge', -4, GROWS, jsonMerge, 'key:key#0 path value', 'Applies a merge patch to the values at a path.'],
  ['mget', -3, READS_MANY, jsonMget, 'key:key#0* path', 'Returns the values at a path from several keys.'],
  [
    'mset',
    -4,
    { ...GROWS, keySpecs: [allKeys(3, 'RW')] },
    jsonMset,
    'triplet(key:key#0 path value)*',
    'Sets values in several keys.',
  ],
  ['numincrby', 4, WRITES, numincrby, 'key:key#0 path value', 'Adds to the numbers at a path.'],
  ['nummultby', 4, WRITES, nummultby, 'key:key#0 path value', 'Multiplies the numbers at a path.'],
  ['numpowby', 4, WRITES, numpowby, 'key:key#0 path value', 'Raises the numbers at a path to a power.'],
  ['objkeys', -2, READS, objkeys, 'key:key#0 path?', 'Returns the member names of the objects at a path.'],
  ['objlen', -2, READS, objlen, 'key:key#0 path?', 'Counts the members of the objects at a path.'],
  ['resp', -2, READS, jsonResp, 'key:key#0 path?', 'Returns the values at a path as RESP.'],
  [
    'set',
    -4,
    GROWS,
    jsonSet,
    'key:key#0 path value condition(!NX | !XX)? FPHA>fpha-type?',
    'Sets the values at a path.',
  ],
  ['strappend', -3, GROWS, strappend, 'key:key#0 path? value', 'Appends to the strings at a path.'],
  [
    'strlen',
    -2,
    READS,
    jsonStrlen,
    'key:key#0 path?',
    'Returns the lengths in bytes of the strings at a path.',
  ],
  ['toggle', 3, WRITES, toggle, 'key:key#0 path', 'Inverts the booleans at a path.'],
  ['type', -2, READS, jsonTypeCommand, 'key:key#0 path?', 'Returns the types of the values at a path.'],
];

function commandOf([name, arity, access, run, , summary]: Row): Command {
  return {
    name: `json.${name}`,
    summary,
    since: '1.0.0',
    group: 'module',
    arity,
    ...access,
    run(context, argv) {
      try {
        return run(context, argv);
      } catch (error) {
        if (error instanceof JsonError) return new ErrorReply(error.message);
        throw error;
      }
    },
  };
}

export function loadJson(): ModuleCode {
  const argumentDocs = Object.fromEntries(ROWS.map(([name, , , , docs]) => [`json.${name}`, docs]));
  return { commands: ROWS.map(commandOf), types: [jsonType], argumentDocs };
}

/** The names of the properties that every JavaScript object inherits, such as `constructor`, are words like any other. */
import { describe, expect, it } from 'vitest';
import { argumentDocsOf } from '../../src/server/commands/arguments/index.js';
import type { ArgumentDoc } from '../../src/server/commands/arguments/notation.js';
import type { ResolvedCommand } from '../../src/server/commands/table.js';
import { DIRECTIVES } from '../../src/server/config/directives.js';
import { commandTableOf } from '../../src/server/modules/command-table.js';
import { MODULE_NAMES } from '../../src/server/modules/index.js';
import { encodeRequest } from '../../src/server/resp/request-encoder.js';
import { sentinelMode } from '../../src/server/sentinel/index.js';
import { NodeEnvironment, type NodeUnderTest } from '../server/node/world.js';
import { SLOW } from '../support/slow.js';

/** Inherited names that are in lower case, as keywords are looked up, each with an ordinary word of its length. */
const NAMES = [
  ['constructor', 'constructer'],
  ['__proto__', '__proty__'],
] as const;

/** These stop the node or the connection, or reply with a hash of the word. */
const LEFT_OUT =
  /^(shutdown|monitor|p?sync|replicaof|slaveof|failover|cluster\|(reset|keyslot)|client\|pause)$/;

/** Stands for the word that is tried. */
const WORD = '?';

describe.each(NAMES)(
  'the inherited property name %s gets the same reply as the ordinary word %s',
  (name, ordinary) => {
    /** Runs each call with each of the two words on a node of its own, and returns those whose replies differ. */
    function differing(start: () => NodeUnderTest, calls: readonly (readonly string[])[]): string[] {
      const [one, other] = [start(), start()];
      const ask = (machine: NodeUnderTest, call: readonly string[], word: string): string => {
        const client = machine.connect();
        client.sendBytes(encodeRequest(call.map((each) => each.replaceAll(WORD, word))));
        const reply = client.take();
        client.leave();
        // The word may come back in upper case, or as a password's hash.
        return reply
          .toLowerCase()
          .replaceAll(word, WORD)
          .replace(/[\da-f]{16,}/g, 'hash');
      };
      return calls.flatMap((call) => {
        const [got, expected] = [ask(one, call, name), ask(other, call, ordinary)];
        return got === expected
          ? []
          : [`${call.join(' ')}: ${got.slice(0, 200)} instead of ${expected.slice(0, 200)}`];
      });
    }

    it.each(['8.8', 'valkey-9.1'] as const)(
      'as the name and the value of each directive of %s',
      (version) => {
        const calls = [WORD, ...Object.keys(DIRECTIVES)].map((directive) => [
          'CONFIG',
          'SET',
          directive,
          WORD,
        ]);
        expect(differing(() => new NodeEnvironment().start({ version }), calls)).toEqual([]);
      },
    );

    it.each([
      ['8.8', MODULE_NAMES],
      ['valkey-9.1', []],
    ] as const)('as any argument of any command of %s', SLOW, (version, modules) => {
      const calls = [...commandTableOf(version, [], modules).commands.values()]
        .flatMap((command) => [command, ...command.subcommands.values()])
        .filter(({ fullName }) => !LEFT_OUT.test(fullName))
        .flatMap(callsOf);
      expect(calls.length).toBeGreaterThan(3000);
      expect(differing(() => new NodeEnvironment().start({ version, modules }), calls)).toEqual([]);
    });

    it('as a client filter, a client type and an option of MIGRATE', () => {
      const calls = [
        'CLIENT KILL ? x',
        'CLIENT KILL not-? x',
        'CLIENT KILL TYPE ?',
        'CLIENT LIST TYPE ?',
        'COMMAND GETKEYS MIGRATE host 1  0 1000 ? KEYS a b',
      ].map((line) => line.split(' '));
      expect(differing(() => new NodeEnvironment().start({ version: 'valkey-9.1' }), calls)).toEqual([]);
    });

    it('in paths, queries, expressions and scripts', () => {
      const calls = [
        'JSON.SET doc $ {"a":1}',
        'JSON.GET doc $.?',
        'JSON.SET doc $.? {"?":2}',
        'JSON.GET doc',
        'FT.CREATE index SCHEMA a NUMERIC ? TAG',
        'FT.CREATE other SCHEMA a ?',
        'FT.CREATE other SCHEMA a VECTOR ? 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2',
        'FT.CREATE other SCHEMA a VECTOR FLAT 6 TYPE ? DIM 1 DISTANCE_METRIC L2',
        'FT.CREATE other SCHEMA a VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC ?',
        '_FT._RESTOREIFNX FT.? index a',
        'HSET hash a 1 ? x',
        'FT.SEARCH index @?:{x}',
        'FT.SEARCH index * SCORER ?',
        'FT.SEARCH index @a:[$?,$?] DIALECT 2',
        'FT.AGGREGATE index * APPLY ?(@a) AS b',
        'FT.AGGREGATE index * GROUPBY 1 @? REDUCE ? 0',
        'TS.ADD series 1 1 LABELS ? ?',
        'TS.ADD series 1 1 ON_DUPLICATE ?',
        'TS.RANGE series - + AGGREGATION ? 1',
        'TS.MRANGE - + FILTER ?=? GROUPBY ? REDUCE ?',
        'VADD vectors VALUES 1 1 a SETATTR {"a":1}',
        'VSIM vectors VALUES 1 1 FILTER .?',
        'VSIM vectors VALUES 1 1 FILTER ?',
        'EVAL return(?) 0',
        'EVAL return(redis.?) 0',
        'EVAL return(cjson.encode(cjson.decode(ARGV[1]))) 0 {"?":1}',
        'EVAL return(redis.call(ARGV[1])) 0 ?',
      ].map((line) => line.split(' '));
      expect(
        differing(() => new NodeEnvironment().start({ version: '8.8', modules: MODULE_NAMES }), calls),
      ).toEqual([]);
    });

    it('on a Sentinel', () => {
      const calls = [
        'SENTINEL ?',
        'SENTINEL MASTER ?',
        'SENTINEL MONITOR ? 127.0.0.1 7000 1',
        'SENTINEL GET-MASTER-ADDR-BY-NAME ?',
        'SENTINEL SET ? ? 1',
        'SENTINEL SET ? rename-command ? ?',
        'SENTINEL CONFIG SET ? 1',
        'SENTINEL CONFIG GET ?',
        'SENTINEL DEBUG ? 1',
        'SENTINEL SIMULATE-FAILURE ?',
        'INFO ?',
      ].map((line) => line.split(' '));
      expect(differing(() => new NodeEnvironment().start({ sentinel: sentinelMode }), calls)).toEqual([]);
    });
  },
);

/** Calls of the command with each of its options, in which one argument after the other is replaced by the word. */
function callsOf(command: ResolvedCommand): string[][] {
  const name = command.fullName.split('|');
  return formsOf(argumentDocsOf(command)).flatMap((args) => [
    [...name, ...args, WORD],
    [...name, ...args, WORD, '1'],
    ...args.map((_, index) => [...name, ...args.with(index, WORD)]),
  ]);
}

/** The required arguments, alone and with each option or alternative in turn. */
function formsOf(all: readonly ArgumentDoc[]): string[][] {
  const choices = all.map(({ token, type, parts, isOptional }) => {
    const values =
      type === 'oneof'
        ? parts.flatMap((part) => formsOf([part]))
        : type === 'block'
          ? formsOf(parts)
          : [type === 'pure-token' ? [] : ['1']];
    const forms = values.map((value) => (token === undefined ? value : [token, ...value]));
    return isOptional ? [[], ...forms] : forms;
  });
  const first = choices.map(([form = []]) => form);
  return [
    first.flat(),
    ...choices.flatMap((forms, index) => forms.slice(1).map((form) => first.with(index, form).flat())),
  ];
}

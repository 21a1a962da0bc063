/** Random arguments for any declared method. They are plain data, so that a failure can be printed, shrunk and replayed. */
import fc from 'fast-check';
import { metadataOf, type ValueKind } from '../../src/api/schema.js';
import { alternativesOf, isOptional } from '../../src/api/schema-walk.js';
import { slotForKey } from '../../src/index.js';
import { REDIS_VERSIONS } from '../../src/server/releases/releases.js';
import { HASH_TAGS } from './data.js';

/** Stands for something that exists only during a run. See `resolve` in run.ts. */
const placeholder = ($: string) => fc.nat(7).map((n) => ({ $, n }));
const node = fc.oneof(placeholder('node'), placeholder('master'));

const BY_KIND: Record<ValueKind, fc.Arbitrary<unknown>> = {
  node,
  place: node,
  reporter: node,
  weights: placeholder('weights'),
  snapshot: placeholder('snapshot'),
  time: placeholder('time'),
  function: placeholder('function'),
  version: fc.constantFrom(...REDIS_VERSIONS),
  // Such an address is only reported to the in-memory client of a run, which follows no redirect.
  address: fc.nat(200).map((n) => `node-${n}.invalid:6379`),
  duration: fc.constantFrom(0, 100, '1s', '5s'),
  'signed-duration': fc.constantFrom('1s', '-30s', '1h'),
  slot: fc.constantFrom(...HASH_TAGS.map((tag) => slotForKey(tag))),
  key: fc.constantFrom(...HASH_TAGS),
  pattern: fc.constantFrom('{a}string', '{b}hash'),
  command: fc.constantFrom('SET', 'AUTH', 'CONFIG SET', 'CLUSTER SLOTS'),
  argument: fc.constantFrom('PING', 'DBSIZE', 'GET', 'a', 1),
  data: fc.constantFrom({ '{a}string': 1, '{b}hash': { field: 'value' } }, { '{a}list': ['item'] }, {}),
  entries: fc.constant(undefined),
  timers: fc.constant(undefined),
  handle: fc.constant(undefined),
  reply: fc.constant(undefined),
  'bytes-reply': fc.constant(undefined),
};

/** Where the schema allows more than makes sense. Above all, a node must never be pointed at an address outside its cluster. */
const BY_NAME = {
  ip: fc.constant('127.0.0.1'),
  host: fc.constant('127.0.0.1'),
  port: fc.constant(0),
  busPort: fc.constant(0),
  hostname: fc.constant('localhost'),
  addresses: fc.oneof(placeholder('addressOf'), placeholder('addresses')),
  error: fc.constantFrom('LOADING', 'ERR no'),
  limit: fc.constant(undefined),
  maxFailed: fc.constantFrom(0, 3, '5%'),
  timeoutMs: fc.constant(undefined),
};

export function arbitraryOf(schema): fc.Arbitrary<unknown> {
  return fc.oneof(...alternativesOf(schema).map(arbitraryOfForm));
}

function arbitraryOfForm(form): fc.Arbitrary<unknown> {
  const { kind } = metadataOf(form);
  if (kind !== undefined) return BY_KIND[kind] ?? unknown(`kind ${kind}`);
  const limit = (type: string) => form.pipe?.find((action) => action.type === type)?.requirement;
  if (form.entries !== undefined) {
    const fields = Object.entries(form.entries).map(([name, schema]) => [name, fieldOf(name, schema)]);
    return fc.record(Object.fromEntries(fields)).map((value) => JSON.parse(JSON.stringify(value)));
  }
  switch (form.type) {
    case 'array':
      return fc.array(arbitraryOf(form.item), {
        minLength: limit('length') ?? 1,
        maxLength: limit('length') ?? 2,
      });
    case 'record':
      return fc.dictionary(arbitraryOf(form.key), arbitraryOf(form.value), { noNullPrototype: true });
    case 'picklist':
      return fc.constantFrom(...form.options);
    case 'literal':
      return fc.constant(form.literal);
    case 'boolean':
      return fc.boolean();
    case 'number':
      return fc.integer({ min: limit('min_value') ?? 0, max: Math.min(limit('max_value') ?? 12, 12) });
    case 'string':
    case 'unknown':
      return fc.constantFrom('a', 'b', 'c', 'line\nforged');
    default:
      return unknown(`type ${form.type}`);
  }
}

function fieldOf(name: string, schema): fc.Arbitrary<unknown> {
  // The default of these would be waited out in full.
  if (name === 'timeout') return fc.constant(/real time/i.test(metadataOf(schema).about ?? '') ? 1 : '8s');
  // Only announce() has an optional hostname. The other methods enter it into the deployment's DNS table, which
  // refuses localhost.
  if (name === 'hostname' && !isOptional(schema)) return fc.constant('moving.invalid');
  const value = BY_NAME[name] ?? arbitraryOf(schema);
  return isOptional(schema)
    ? fc.oneof({ weight: 3, arbitrary: fc.constant(undefined) }, { weight: 2, arbitrary: value })
    : value;
}

function unknown(what: string): never {
  throw new Error(`A declaration uses the ${what}. Add it to test/laws/arguments.ts.`);
}

/** Values for callers that have nothing but JSON: nodes are named by port, `host:port` or id, faults and moves by numbers. */
import { RedisTestClusterError } from '../../base/error.js';
import { TestNode } from '../../testkit/nodes/test-node.js';
import type { Cluster } from '../../topologies/cluster/cluster.js';
import type { Handles } from '../rpc/handles.js';
import { DURATION, NODE, PLACE, type Schema, type Takes, WEIGHTS } from '../rpc/schemas.js';

/** Parameters as the methods want them. @throws RedisTestClusterError NO_SUCH_NODE */
export function fromPlain(cluster: Cluster, takes: Takes, params: object): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(params).map(([name, value]) => [
      name,
      decode(cluster, takes[name] ?? takes[`${name}?`], value),
    ]),
  );
}

function decode(cluster: Cluster, schema: Schema | undefined, value: unknown): unknown {
  if (schema === undefined || value === null) return value;
  if (schema === NODE) return nodeOf(cluster, value);
  if (schema === PLACE) return placeOf(cluster, value);
  // From a query or a command line.
  if (schema === DURATION && typeof value === 'string' && /^\d+$/.test(value)) return Number(value);
  if (Array.isArray(value)) {
    const items = [schema, ...(schema.anyOf ?? [])].find(({ type }) => type === 'array')?.items;
    return value.map((item) => decode(cluster, items, item));
  }
  if (typeof value === 'object') return objectOf(cluster, schema, value as Readonly<Record<string, unknown>>);
  // A single one of what may be a list of nodes.
  return schema.anyOf?.includes(NODE) === true ? nodeOf(cluster, value) : value;
}

function objectOf(cluster: Cluster, schema: Schema, value: Readonly<Record<string, unknown>>): unknown {
  const entries = Object.entries(value);
  if (schema === WEIGHTS) return new Map(entries.map(([node, weight]) => [nodeOf(cluster, node), weight]));
  const properties = [schema, ...(schema.anyOf ?? [])].find(
    (one) => one.properties !== undefined,
  )?.properties;
  return Object.fromEntries(entries.map(([name, item]) => [name, decode(cluster, properties?.[name], item)]));
}

function nodeOf(cluster: Cluster, which: unknown): TestNode {
  if (typeof which === 'string' && /^\d{1,5}$/.test(which)) return cluster.node(Number(which));
  return cluster.node(which as string | number);
}

function placeOf(cluster: Cluster, which: unknown): unknown {
  try {
    return nodeOf(cluster, which);
  } catch {
    return String(which);
  }
}

/** What a method gave, as JSON. @throws RedisTestClusterError NOT_SERIALIZABLE for a function. */
export function toPlain(verb: string, handles: Handles, value: unknown): unknown {
  switch (typeof value) {
    case 'undefined':
      return null;
    case 'string':
    case 'boolean':
      return value;
    case 'number':
      return Number.isFinite(value) ? value : String(value);
    case 'bigint':
      return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
    case 'object':
      return value === null ? null : plainObject(verb, handles, value);
    default:
      throw new RedisTestClusterError('NOT_SERIALIZABLE', `${verb}: its result holds a ${typeof value}`);
  }
}

function plainObject(verb: string, handles: Handles, value: object): unknown {
  const inner = (item: unknown): unknown => toPlain(verb, handles, item);
  if (value instanceof TestNode) return value.name;
  if (Array.isArray(value)) return value.map(inner);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  if (value instanceof Map)
    return Object.fromEntries([...value].map(([key, item]) => [String(inner(key)), inner(item)]));
  if (value instanceof Set) return [...value].map(inner);
  const handle = handles.encode(value, inner as (node: object) => unknown);
  if (handle !== undefined) {
    const { id, ...details } = handle.$handle;
    return { handle: id, ...details };
  }
  const entries = Object.entries(value).filter(([, item]) => item !== undefined);
  return Object.fromEntries(entries.map(([name, item]) => [name, inner(item)]));
}

/**
 * The methods as HTTP, the command line and Python offer them: by their short names. Methods with the same short name share an
 * endpoint, so `pause` stops the clock, and `pause` with `node` suspends that node.
 */
import type { TopologyKind } from './capabilities.js';
import { type Method, methodSchemasOf, unprefixedMethodName } from './method.js';
import { METHODS, methodOf } from './methods/index.js';
import { type FieldSchemas, integer, named, node, optional, type Schema } from './schema.js';
import { isInProcessOnly } from './schema-walk.js';

const SUBJECTS = { node: 'node', fault: 'handle', move: 'handle', message: 'number' } as const;

/** The parameter that stands for `this`; undefined for a method of the cluster. */
export function receiverParamOf(name: string): 'node' | 'handle' | 'number' | undefined {
  return name.includes('.') ? SUBJECTS[name.split('.')[0] as keyof typeof SUBJECTS] : undefined;
}

/** The parameters that another process can send. */
export function remoteParamSchemas(name: string, method: Method): FieldSchemas {
  const entries: [string, Schema][] = Object.entries(methodSchemasOf(method).schema.entries).filter(
    ([, entry]) => !isInProcessOnly(entry),
  );
  const subject = receiverParamOf(name);
  if (subject !== undefined)
    entries.unshift([subject, subject === 'node' ? node() : named('Handle', integer(0))]);
  return Object.fromEntries(entries);
}

export interface MethodEndpoint {
  /** The name in the control protocol, and its declaration. */
  readonly name: string;
  readonly method: Method;
  /** The method that is called instead when `node` is given. */
  readonly nodeVariant: string | undefined;
  readonly summary: string;
  readonly entries: FieldSchemas;
}

const NAMES = Object.keys(METHODS).filter((name) => !['process', 'rpc'].includes(methodOf(name)?.only ?? ''));

export const ENDPOINT_NAMES: readonly string[] = [...new Set(NAMES.map(unprefixedMethodName))];

export function endpointOf(short: string, topology?: TopologyKind): MethodEndpoint | undefined {
  const [name = '', nodeVariant] = NAMES.filter((one) => unprefixedMethodName(one) === short).sort(
    (a, b) => a.length - b.length,
  );
  const method = methodOf(name, topology);
  if (method === undefined) return undefined;
  const endpoint = {
    name,
    method,
    nodeVariant,
    summary: method.summary,
    entries: remoteParamSchemas(name, method),
  };
  const other = methodOf(nodeVariant ?? '', topology);
  if (other === undefined) return endpoint;
  return {
    ...endpoint,
    summary: other === method ? method.summary : `${method.summary} With node: ${other.summary}`,
    entries: { ...endpoint.entries, node: optional(node(), 'Only this node.') },
  };
}

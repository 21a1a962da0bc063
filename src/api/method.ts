/** What a method's declaration consists of, and how its arguments correspond to named parameters. */
import * as v from 'valibot';
import { checkOptions, isPlainObject } from '../base/arguments.js';
import type { AttachPermission, Capability, TopologyKind } from './capabilities.js';
import { checkValue } from './check-value.js';
import type { FieldSchemas, Schema } from './schema.js';
import { alternativesOf, isOptional } from './schema-walk.js';

/** Positional arguments and options in one object, as they are sent to another process. */
export type MethodParams = Readonly<Record<string, unknown>>;

export interface Requirements {
  /** What the backend must be able to do. */
  readonly needs?: readonly Capability[];
  /** What `attachCluster()` must have allowed. */
  readonly allow?: readonly AttachPermission[];
  /** What to do on a backend that lacks one of `needs`. Default: the usual remedy for that capability. */
  readonly remedy?: string | undefined;
}

export interface Method extends Requirements {
  /** For help texts, OpenAPI and Python docstrings. */
  readonly summary: string;
  /** The positional arguments, in order. */
  readonly params?: () => FieldSchemas;
  /** The fields of the options object that follows them. */
  readonly options?: () => FieldSchemas;
  /** Default: it returns nothing. */
  readonly result?: () => Schema;
  /** Its form in process. Default: a method that returns a promise. */
  readonly form?: 'sync' | 'property';
  /** The only parameter collects all arguments. Options then exist only where parameters are named. */
  readonly isVariadic?: true;
  /** `none`: it only reads, so GET works. `own`: it disturbs no other client of a shared cluster. Default: it changes the cluster. */
  readonly effect?: 'none' | 'own';
  /** Restricts it to the handle in process, to callers in other processes, or to those of one transport. */
  readonly only?: 'process' | 'control' | 'rpc' | 'http';
  /** Default: every topology. */
  readonly topology?: TopologyKind;
  /** Option names that are dropped, also in nested filters, so that a fault's filter can be reused here. */
  readonly ignores?: readonly string[];
  /** The method may be a runner's hook, which gets the test's context: what does not look like options is ignored. */
  readonly canBeHook?: true;
  /** It ends a fault and returns nothing, so it is often in a `finally` block: see PendingCalls.skipsCleanup(). */
  readonly isCleanup?: true;
  /** It can fast-forward the clock. Under `run`, that time does not count against the timeout of the test. */
  readonly skipsTime?: true;
  /** A shorter failure detection would hide what it looks for, so no message recommends one while it runs. */
  readonly needsProductionTimeouts?: true;
  /** It judges the application's background work, so it must not skip time if a database's clock decides when that is due. */
  readonly watchesApplication?: true;
  /** It can be called after stop(). */
  readonly worksStopped?: true;
  /** It never waits for client sockets, so a faked process.nextTick is no reason to refuse it. */
  readonly worksWithFakeTicks?: true;
  /** It only looks at the nodes that it is given, which may therefore have left the cluster. */
  readonly acceptsRemovedNodes?: true;
  /** Further requirements of some arguments. `label` shows them in messages and tables. */
  readonly cases?: readonly (Requirements & {
    readonly label: string;
    readonly when: (params: MethodParams) => boolean;
  })[];
}

export type Methods = Readonly<Record<string, Method>>;

interface Signature {
  readonly positional: readonly string[];
  readonly optionNames: readonly string[];
  readonly schema: Schema & { readonly entries: FieldSchemas };
}

const signatures = new Map<Method, Signature>();

/** Builds a method's schemas on first use. */
export function methodSchemasOf(method: Method): Signature {
  let signature = signatures.get(method);
  if (signature === undefined) {
    const params = method.params?.() ?? {};
    const options = method.options?.() ?? {};
    const schema = v.strictObject({ ...params, ...options });
    signature = { positional: Object.keys(params), optionNames: Object.keys(options), schema };
    signatures.set(method, signature);
  }
  return signature;
}

/** Names the arguments of a call. @throws RedisTestClusterError INVALID_ARGUMENT for unknown options. */
export function toNamedParams(call: string, method: Method, args: readonly unknown[]): MethodParams {
  const { positional, optionNames, schema } = methodSchemasOf(method);
  const params: Record<string, unknown> = {};
  let next = 0;
  for (const name of positional) {
    if (method.isVariadic) return { [name]: args };
    const entry = schema.entries[name] as Schema;
    // The options may take the place of an optional array: partition(group, options).
    const isSkipped =
      optionNames.length > 0 &&
      isOptional(entry) &&
      alternativesOf(entry)[0]?.type === 'array' &&
      isPlainObject(args[next]);
    if (!isSkipped) params[name] = args[next++];
  }
  const options =
    method.ignores === undefined ? args[next] : without(args[next] ?? undefined, method.ignores, 2);
  if (options === undefined || optionNames.length === 0) return params;
  if (method.canBeHook && typeof options !== 'boolean' && !isPlainObject(options)) return params;
  // In a call such as setData('visits', 5), the first argument is the mistake, and no option would help.
  if (typeof options !== 'object')
    for (const [name, value] of Object.entries(params))
      if (typeof value === 'string') checkValue(call, schema.entries[name] as Schema, value, name);
  checkOptions(call, options, optionNames, (name) => v.is(schema.entries[name] as Schema, options));
  return { ...params, ...options };
}

function without(value: unknown, names: readonly string[], levels: number): unknown {
  if (levels === 0 || !isPlainObject(value)) return value;
  const kept = Object.entries(value).filter(([name]) => !names.includes(name));
  return Object.fromEntries(kept.map(([name, item]) => [name, without(item, names, levels - 1)]));
}

/** The inverse of toNamedParams(). */
export function toPositionalArguments(method: Method, params: MethodParams): readonly unknown[] {
  const { positional, optionNames } = methodSchemasOf(method);
  const args = positional.map((name) => params[name]);
  if (method.isVariadic) return args[0] as readonly unknown[];
  const options = Object.entries(params).filter(([name]) => optionNames.includes(name));
  return optionNames.length === 0 ? args : [...args, Object.fromEntries(options)];
}

/** `node.kill` is written `kill`. */
export function unprefixedMethodName(name: string): string {
  return name.slice(name.indexOf('.') + 1);
}

type EntriesOf<Declared, Key extends string> =
  Declared extends Record<Key, () => infer Found> ? Found : unknown;

/** The type of a method's named parameters. */
export type ParamsOf<Declared> = EntriesOf<Declared, 'params'> &
  EntriesOf<Declared, 'options'> extends infer All extends FieldSchemas
  ? v.InferInput<v.StrictObjectSchema<All, undefined>>
  : unknown;

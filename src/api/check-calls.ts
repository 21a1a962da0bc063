/**
 * The one path of every public call: topology, arguments, capabilities and permissions are checked before any effect, and a call
 * that takes time gets its owner.
 */

import { throwInvalidArgument } from '../base/arguments.js';
import { withCallSite, withCallSiteAsync } from '../base/call-site.js';
import { RedisTestClusterError } from '../base/error.js';
import type { PendingCalls } from './calls/pending-calls.js';
import type { TopologyKind } from './capabilities.js';
import { checkValue, describeExpected } from './check-value.js';
import {
  type Method,
  type MethodParams,
  methodSchemasOf,
  type Requirements,
  toNamedParams,
  toPositionalArguments,
} from './method.js';
import { methodOf } from './methods/index.js';
import { node } from './schema.js';
import { mapValuesByKind } from './schema-walk.js';
import { TOPOLOGIES } from './topologies.js';

export interface CallRequirements extends Requirements {
  /** It may wait for sockets. Commands and reads do not. */
  readonly isAsync: boolean;
  readonly worksStopped: boolean;
}

/** The deployment that a handle belongs to. */
export interface CallTarget {
  readonly topology: { readonly kind: TopologyKind };
  readonly members: readonly object[];
  /** @throws RedisTestClusterError STOPPED, FAKED_TIMERS, UNSUPPORTED, NOT_ALLOWED */
  admit(call: string, demands: CallRequirements): void;
}

/**
 * Wraps the methods of a class that have a declaration. Call it in a static block.
 * @param callsOf the pending calls of the handle's deployment.
 * @param targetOf omit it to check only the arguments.
 */
export function checkCalls<Handle extends object>(
  { prototype }: { readonly prototype: Handle },
  prefix: '' | 'node.' | 'fault.' | 'move.',
  callsOf: (handle: Handle) => PendingCalls,
  targetOf?: (handle: Handle) => CallTarget,
): void {
  for (const key of Object.getOwnPropertyNames(prototype)) {
    const declared = methodOf(prefix + key);
    const body: unknown = Object.getOwnPropertyDescriptor(prototype, key)?.value;
    if (declared === undefined || typeof body !== 'function' || (declared.only ?? 'process') !== 'process')
      continue;
    const call = `${key}()`;
    // The code of a failed test may still look at the nodes, and end its faults.
    const isHarmless = declared.effect === 'none' || prefix === 'fault.';
    const checked = function (this: Handle, ...args: unknown[]): unknown {
      const calls = callsOf(this);
      if (declared.isCleanup && calls.skipsCleanup())
        return declared.form === 'sync' ? undefined : Promise.resolve();
      const run = (): unknown => {
        if (declared.effect !== 'none') calls.beforeChange?.();
        const target = targetOf?.(this);
        const method = methodOf(prefix + key, target?.topology.kind) ?? declared;
        const params = toNamedParams(call, method, args);
        checkCall(call, method, params, target);
        // Omitted options are passed as an empty object.
        const hasOptions = args[methodSchemasOf(method).positional.length] != null;
        const result: unknown = body.apply(this, hasOptions ? args : toPositionalArguments(method, params));
        const mayOutliveStop = method.form === undefined && !method.isVariadic && !method.worksStopped;
        return target !== undefined && mayOutliveStop && result instanceof Promise
          ? result.catch((error: unknown) => rethrow(call, target, error))
          : result;
      };
      if (declared.form !== 'sync')
        return withCallSiteAsync(call, checked, (site) => calls.run(call, site, run, declared));
      return withCallSite(call, checked, () => {
        if (!isHarmless) calls.admit();
        return run();
      });
    };
    Object.defineProperty(prototype, key, { value: Object.defineProperty(checked, 'name', { value: key }) });
  }
}

/** A call that stop() overtook finds no running nodes. It reports STOPPED, instead of blaming its arguments. */
function rethrow(call: string, target: CallTarget, error: unknown): never {
  if (error instanceof RedisTestClusterError && ['INVALID_ARGUMENT', 'NO_SUCH_NODE'].includes(error.code))
    target.admit(call, { needs: [], allow: [], isAsync: false, worksStopped: false });
  throw error;
}

/** @throws RedisTestClusterError if the call must not run. */
function checkCall(call: string, method: Method, params: MethodParams, target?: CallTarget): void {
  const { needs = [], allow = [], cases = [], worksStopped = false } = method;
  if (target !== undefined) checkTopology(call, method, target.topology.kind);
  const { schema } = methodSchemasOf(method);
  const { noun } = TOPOLOGIES[target?.topology.kind ?? 'cluster'];
  const aNode = `a node of this ${noun}`;
  try {
    checkValue(call, schema, params);
  } catch (error) {
    // All topologies share the schemas.
    if (error instanceof RedisTestClusterError)
      error.message = error.message.replaceAll(describeExpected(node()), aNode);
    throw error;
  }
  if (target === undefined) return;
  const applying = cases.filter(({ when }) => when(params));
  target.admit([call, ...applying.map(({ label }) => label)].join(' with '), {
    needs: [...needs, ...applying.flatMap((one) => one.needs ?? [])],
    allow: [...allow, ...applying.flatMap((one) => one.allow ?? [])],
    remedy: applying.find(({ remedy }) => remedy !== undefined)?.remedy ?? method.remedy,
    isAsync:
      method.form === undefined &&
      method.effect !== 'none' &&
      !method.isVariadic &&
      !method.worksWithFakeTicks,
    worksStopped,
  });
  // The condition of a wait may call nodeForKey() after every timer, and only an object can be a node.
  if (method.isVariadic || Object.values(params).every((value) => typeof value !== 'object')) return;
  mapValuesByKind(schema, params, (kind, value, path) => {
    const nodes =
      kind === 'weights' ? (value as Map<object, number>).keys() : kind === 'node' ? [value as object] : [];
    for (const given of nodes)
      if (
        !target.members.includes(given) &&
        !(method.acceptsRemovedNodes && Reflect.get(given, 'state') === 'stopped')
      )
        throwInvalidArgument(
          call,
          `${path} must be ${aNode}, got one that was removed or belongs to another ${noun}`,
        );
  });
}

/** @throws RedisTestClusterError UNSUPPORTED */
export function checkTopology(call: string, { topology }: Method, actual: TopologyKind): void {
  if (topology === undefined || topology === actual) return;
  const { label, startFunction } = TOPOLOGIES[topology];
  throw new RedisTestClusterError('UNSUPPORTED', `${call}: needs ${label}; use ${startFunction}()`);
}

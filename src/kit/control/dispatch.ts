import { checkTopology } from '../../api/check-calls.js';
import { checkFields } from '../../api/check-value.js';
import { receiverParamOf, remoteParamSchemas } from '../../api/endpoints.js';
import {
  type Method,
  type MethodParams,
  toPositionalArguments,
  unprefixedMethodName,
} from '../../api/method.js';
import { METHODS, methodOf } from '../../api/methods/index.js';
import { describeValue, didYouMean, throwInvalidArgument } from '../../base/arguments.js';
import { RedisTestClusterError } from '../../base/error.js';
import { markFaultChecked } from '../components/faults/checked-faults.js';
import type { Deployment } from '../topologies/deployment.js';
import { type CallContext, CONTROL_METHODS } from './control-methods.js';
import { type Migration, migrationProgressOf } from './handle-registry.js';

/**
 * Looks up the declaration of a control method.
 * @throws RedisTestClusterError PROTOCOL_ERROR if this transport has no such method.
 */
export function controlMethodOf(cluster: Deployment, name: string, transport: 'rpc' | 'http'): Method {
  const method = methodOf(name, cluster.kit.topology.kind);
  if (method !== undefined && [undefined, 'control', transport].includes(method.only)) return method;
  const meant = method === undefined ? didYouMean(name, Object.keys(METHODS)) : '';
  throw new RedisTestClusterError('PROTOCOL_ERROR', `there is no method ${describeValue(name)}${meant}`);
}

/**
 * Validates the parameters of a control method, and calls it.
 * @param params the parameters, already decoded from JSON.
 */
export async function dispatch(
  context: CallContext,
  name: string,
  method: Method,
  params: MethodParams,
): Promise<unknown> {
  const call = `${unprefixedMethodName(name)}()`;
  checkTopology(call, method, context.cluster.kit.topology.kind);
  checkFields(call, remoteParamSchemas(name, method), params);
  const { faults, members } = context.cluster.kit;
  const faultCount = faults.active.length;
  const result = await invoke(context, name, method, params);
  // A port that a fault has closed opens in the next tick. A caller in another process could connect before that.
  if (faults.active.length < faultCount) await Promise.all(members.map(({ ports }) => ports.settled()));
  return result;
}

async function invoke(
  context: CallContext,
  name: string,
  method: Method,
  params: MethodParams,
): Promise<unknown> {
  const key = unprefixedMethodName(name);
  const call = `${key}()`;
  const own = CONTROL_METHODS[name as keyof typeof CONTROL_METHODS];
  if (own !== undefined) return await own(context, params as never);
  const receiver = receiverOf(context, call, name, params);
  if (!(key in receiver)) throwInvalidArgument(call, 'this kind of handle has no such method');
  const member: unknown = Reflect.get(receiver, key);
  const result: unknown =
    typeof member === 'function'
      ? await member.apply(receiver, toPositionalArguments(method, params))
      : member;
  // An unmatched fault must not fail this process. A remote handle judges it in the caller's own.
  markFaultChecked(Object(result));
  return name.startsWith('move.') ? migrationProgressOf(receiver as Migration) : result;
}

function receiverOf(
  { cluster, handles }: CallContext,
  call: string,
  name: string,
  params: MethodParams,
): object {
  const subject = receiverParamOf(name);
  if (subject === undefined) return cluster;
  if (subject === 'node') return params[subject] as object;
  return subject === 'handle' ? handles.get(call, params[subject]) : handles.message(call, params[subject]);
}

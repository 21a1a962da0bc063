/** The three ways to call a method. Each takes its protocol name and named parameters, with the nodes of this process. */

import { types } from 'node:util';
import fc from 'fast-check';
import { receiverParamOf } from '../../src/api/endpoints.js';
import { toPositionalArguments, unprefixedMethodName } from '../../src/api/method.js';
import { methodOf } from '../../src/api/methods/index.js';
import { isPlainObject } from '../../src/base/arguments.js';
import { connectCluster, connectSentinel, connectServer, shareCluster } from '../../src/index.js';

export const assertProperty = (numRuns, ...property) => fc.assert(fc.asyncProperty(...property), { numRuns });
export const SINGLE_MASTER = { masters: 1, replicas: 0 };

const CONNECT = { cluster: connectCluster, standalone: connectServer, sentinel: connectSentinel };

export const CALL_PATHS = {
  'in process': (handle) => callerOf(handle, handle, (value) => value),
  shared: async (handle) => {
    const connect = CONNECT[handle.kit.topology.kind];
    const remote = await connect((await shareCluster(handle)).address);
    const own = (value) => (handle.kit.members.includes(value) ? remote.node(value.name) : value);
    return callerOf(handle, remote, (value) =>
      types.isMap(value) ? new Map(mapLeaves([...value], own)) : own(value),
    );
  },
  HTTP: async (handle) => {
    const { address } = await handle.openControl();
    return async (name, params = {}, signal = undefined) => {
      const plain = { ...params, handle: params.handle?.handle, number: params.number?.number };
      const { status, body } = await post(
        address,
        unprefixedMethodName(name),
        JSON.stringify(mapLeaves(plain, toJson)),
        signal,
      );
      if (status !== 200) throw Object.assign(new Error(body.error.message), body.error);
      return body;
    };
  },
};

/** @param path an endpoint, with or without a query. */
export async function post(address, path, body = '', signal = undefined) {
  const url = new URL(`/v1/${path}`, address);
  url.searchParams.set('token', new URL(address).searchParams.get('token'));
  const response = await fetch(url, { method: 'POST', body, signal });
  return { status: response.status, body: await response.json() };
}

function callerOf(handle, root, convert) {
  // This function is not async, because the stack frame of a caller that does not await is the hardest to keep.
  return function lineOfTheUser(name, given = {}) {
    const method = methodOf(name, handle.kit.topology.kind);
    const params = mapLeaves(given, convert);
    const target = receiverParamOf(name) === undefined ? root : params[receiverParamOf(name)];
    return method.form === 'property'
      ? target[unprefixedMethodName(name)]
      : target[unprefixedMethodName(name)](...toPositionalArguments(method, params));
  };
}

export function mapLeaves(value, convert) {
  if (Array.isArray(value)) return value.map((item) => mapLeaves(item, convert));
  if (!isPlainObject(value)) return convert(value);
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, mapLeaves(item, convert)]));
}

function toJson(value) {
  if (ArrayBuffer.isView(value)) return { $bytes: Buffer.from(value).toString('base64') };
  if (types.isRegExp(value)) return { $regexp: [value.source, value.flags] };
  if (types.isMap(value)) return Object.fromEntries([...value].map(([node, weight]) => [node.port, weight]));
  return value?.port ?? value;
}

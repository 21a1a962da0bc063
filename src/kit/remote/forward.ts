/**
 * Generates the methods of a remote handle from the declarations of the control methods. The type Forwarded
 * derives their types from the local class.
 */

import type { TopologyKind } from '../../api/capabilities.js';
import { type Method, type MethodParams, toNamedParams, unprefixedMethodName } from '../../api/method.js';
import { METHODS, methodOf } from '../../api/methods/index.js';
import { type CallSite, withCallSiteAsync } from '../../base/call-site.js';

/** Calls a method of the control protocol. @param site where the user has called it. */
export type RemoteCall = <T>(method: string, params?: object, site?: CallSite) => Promise<T>;

/** Turns a function passed to mapAddresses() into a list of addresses, because a function cannot be sent. */
export function withAddressList(params: MethodParams, nodes: readonly object[]): MethodParams {
  const { addresses } = params;
  return typeof addresses === 'function'
    ? { addresses: nodes.map((node, index) => addresses(node, index)) }
    : params;
}

/** Defines every declared method with this prefix that the class does not have yet. */
export function defineRemoteMethods<Handle extends object>(
  { prototype }: { readonly prototype: Handle },
  prefix: '' | 'node.' | 'fault.' | 'move.',
  send: (handle: Handle, name: string, params: MethodParams, site: CallSite) => Promise<unknown>,
  topology: TopologyKind = 'cluster',
): void {
  for (const name of Object.keys(METHODS)) {
    const key = unprefixedMethodName(name);
    const method = methodOf(name, topology) as Method;
    if (
      name !== prefix + key ||
      key in prototype ||
      method.only !== undefined ||
      (method.topology ?? topology) !== topology
    )
      continue;
    const call = `${key}()`;
    const forwarded = function (this: Handle, ...args: unknown[]): Promise<unknown> {
      return withCallSiteAsync(call, forwarded, (site) =>
        send(this, name, toNamedParams(call, method, args), site),
      );
    };
    const member = method.form === 'property' ? { get: forwarded } : { value: forwarded, writable: true };
    Object.defineProperty(prototype, key, { ...member, configurable: true });
  }
}

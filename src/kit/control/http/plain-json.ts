/** The JSON of the HTTP API: nodes are named by port, `host:port` or id, and handles by numbers. */
import * as v from 'valibot';
import type { MethodParams } from '../../../api/method.js';
import { findNode } from '../../../api/node-names.js';
import type { FieldSchemas } from '../../../api/schema.js';
import { mapValuesByKind } from '../../../api/schema-walk.js';
import { fromJson, type ReferenceDecoder } from '../../../api/value-codec.js';
import { isPlainObject } from '../../../base/arguments.js';
import { TestNode } from '../../components/nodes/test-node.js';
import type { Deployment } from '../../topologies/deployment.js';
import type { HandleRegistry } from '../handle-registry.js';

/**
 * Decodes JSON parameters, and resolves the names of nodes in them.
 * @throws RedisTestClusterError NO_SUCH_NODE, INVALID_ARGUMENT
 */
export function decodeJsonParams(
  { kit: { nodes, members } }: Deployment,
  entries: FieldSchemas,
  params: MethodParams,
): MethodParams {
  const keep: ReferenceDecoder = (tag, value) => ({ [tag]: fromJson(value, keep) });
  const untagged = fromJson(params, keep);
  return mapValuesByKind(v.strictObject(entries), untagged, (kind, value) => {
    if (kind === 'node' || (kind === 'reporter' && value !== 'cluster')) return nodes.node(value as string);
    if (kind === 'place') return findNode(members, value) ?? value;
    if (kind !== 'weights' || !isPlainObject(value)) return value;
    return new Map(Object.entries(value).map(([name, weight]) => [nodes.node(name), weight]));
  }) as MethodParams;
}

export function encodeJsonResult(handles: HandleRegistry, value: unknown): unknown {
  if (typeof value === 'number') return Number.isFinite(value) ? value : String(value);
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
  if (typeof value !== 'object' || value === null) return value ?? null;
  if (value instanceof TestNode) return value.name;
  if (Array.isArray(value)) return value.map((item) => encodeJsonResult(handles, item));
  if (ArrayBuffer.isView(value)) return Buffer.from(value as Uint8Array).toString('base64');
  // An Error value comes from a failed command inside the reply of EXEC.
  if (value instanceof Error) return { error: value.message };
  const handle = handles.describe(value);
  const fields =
    handle === undefined
      ? (handles.describeMessage(value) ?? value)
      : { handle: handle.id, ...handle, id: undefined };
  const entries = Object.entries(fields).filter(([, item]) => item !== undefined);
  return Object.fromEntries(entries.map(([name, item]) => [name, encodeJsonResult(handles, item)]));
}

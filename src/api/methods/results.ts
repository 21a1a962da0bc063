/** Results that several methods share. */
import * as v from 'valibot';
import {
  type FieldSchemas,
  integer,
  list,
  named,
  node,
  oneOf,
  type Schema,
  text,
  withMetadata,
} from '../schema.js';
import { MESSAGE_TYPES } from '../types/faults.js';

export const countSchema = () => integer(0);
export const roleSchema = () => oneOf('master', 'replica');
export const nodeStateSchema = () => oneOf('running', 'paused', 'stopped');

/** An object that stays in the cluster's process. Other processes get these fields and a number to refer to it. */
export const handleSchema = (name: string, fields: FieldSchemas): Schema<object> =>
  withMetadata(v.object({ handle: countSchema(), type: text(), ...fields }), { kind: 'handle', name });

export const faultSchema = () => handleSchema('Fault', { description: text() });

export const hostAndPortSchema = () => named('Address', v.object({ host: text(), port: countSchema() }));

export const clientSchema = () =>
  named('Client', v.object({ id: countSchema(), name: text(), address: text() }));

export const commandFields = () => ({
  atMs: v.number(),
  node: node(),
  command: text(),
  args: list(text()),
  keys: list(text()),
  slot: v.nullable(countSchema()),
  client: clientSchema(),
});

export const commandCallSchema = () => named('CommandCall', v.object(commandFields()));

export const messageFields = () => ({
  type: oneOf(...MESSAGE_TYPES),
  scope: oneOf('bus', 'replication', 'migration', 'clients'),
  from: v.nullable(node()),
  to: v.nullable(node()),
  summary: text(),
  bytes: countSchema(),
  currentEpoch: v.nullable(countSchema()),
  configEpoch: v.nullable(countSchema()),
  offset: v.nullable(countSchema()),
  about: v.nullable(text()),
});

export const inFlightMessageSchema = () =>
  named(
    'InFlightMessage',
    v.object({
      number: countSchema(),
      ...messageFields(),
      sentAtMs: v.number(),
      dueAtMs: v.nullable(v.number()),
    }),
  );

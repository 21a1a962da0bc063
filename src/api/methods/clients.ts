/** Methods that watch clients or inject faults into their connections. */

import * as v from 'valibot';
import type { Methods } from '../method.js';
import {
  callback,
  duration,
  integer,
  list,
  named,
  node,
  nodeOrAddress,
  nonEmpty,
  nullish,
  oneOf,
  oneOrMore,
  optional,
  pair,
  pattern,
  realTimeoutOptionSchemas,
  slot,
  text,
  withMetadata,
} from '../schema.js';
import { HAZARD_KINDS } from '../types/hazards.js';
import { delaySchema, triggerOptionSchemas } from './faults.js';
import { clientSchema, commandCallSchema, commandFields, countSchema, faultSchema } from './results.js';

export const commandNameSchema = () =>
  withMetadata(text(), { kind: 'command', expects: "a name such as 'GET' or 'CLUSTER SLOTS'" });
export const addressSchema = () =>
  withMetadata(v.pipe(v.string(), v.regex(/:\d+$/)), {
    kind: 'address',
    expects: "an address such as '10.0.0.1:6379'",
  });

const connectionFilter = () => ({
  client: optional(
    named(
      'ClientFilter',
      v.strictObject({
        name: optional(pattern()),
        id: optional(integer(1)),
        address: optional(addressSchema()),
      }),
    ),
    'Only these clients.',
  ),
});

function argumentFilter() {
  const one = withMetadata(slot(), { code: 'INVALID_ARGUMENT' });
  return {
    key: optional(pattern(), "One of the command's keys."),
    slot: optional(v.union([one, pair(one)]), 'The hash slot of the first key, or a range of slots.'),
    ...connectionFilter(),
    match: optional(callback()),
  };
}

export const callFilterSchemas = () => ({
  command: optional(oneOrMore(commandNameSchema()), 'Only these commands.'),
  ...argumentFilter(),
});

function clientFault() {
  const at = oneOf('command', 'reply');
  const ending = optional(oneOf('close', 'reset', 'stall'));
  return v.union([
    v.strictObject({
      error: withMetadata(text(), {
        expects: "a prefix such as 'LOADING' or a whole message such as 'ERR no'",
      }),
    }),
    v.strictObject({ moved: nodeOrAddress(), slot: optional(countSchema()) }),
    v.strictObject({ ask: nodeOrAddress(), slot: optional(countSchema()) }),
    v.strictObject({ delay: delaySchema(), at: optional(at), clock: nullish(oneOf('virtual', 'real')) }),
    v.strictObject({ hold: at }),
    v.strictObject({ reset: at }),
    v.strictObject({ close: at }),
    v.strictObject({ stall: at }),
    v.strictObject({ truncate: countSchema(), ending }),
    v.strictObject({ closeAfterReplies: integer(1), ending }),
    v.strictObject({ handler: callback() }),
  ]);
}

function pushMessage() {
  const sequence = optional(countSchema());
  const within = optional(duration());
  const shards = optional(text());
  const slots = withMetadata(v.union([text(), countSchema(), list(pair(countSchema()))]), {
    expects: "a hash slot, ranges such as [[0, 99], [200, 200]], or a string such as '0-99,200'",
  });
  const moves = nonEmpty(v.strictObject({ from: nodeOrAddress(), to: nodeOrAddress(), slots }));
  return withMetadata(
    v.union([
      nonEmpty(v.unknown()),
      v.strictObject({ notice: oneOf('MOVING'), sequence, to: nullish(nodeOrAddress()), within }),
      v.strictObject({ notice: oneOf('MIGRATING', 'FAILING_OVER'), sequence, within, shards }),
      v.strictObject({ notice: oneOf('MIGRATED', 'FAILED_OVER'), sequence, shards }),
      v.strictObject({ notice: oneOf('SMIGRATING'), sequence, slots }),
      v.strictObject({ notice: oneOf('SMIGRATED'), sequence, moves }),
    ]),
    {
      name: 'PushMessage',
      expects: "an array such as ['invalidate', ['key']] or a notice such as { notice: 'MOVING' }",
    },
  );
}

const blockedClients = () =>
  list(
    named(
      'BlockedClient',
      v.object({ node: node(), client: clientSchema(), command: text(), keys: list(text()) }),
    ),
  );

const inject = {
  summary: "Injects a fault into clients' commands.",
  params: () => ({
    fault: withMetadata(clientFault(), {
      name: 'ClientFault',
      expects: "an object such as { error: 'LOADING' }, { delay: '2s' } or { reset: 'reply' }",
    }),
  }),
  options: () => ({ ...callFilterSchemas(), ...triggerOptionSchemas() }),
  result: faultSchema,
  form: 'sync',
} as const;

const push = {
  summary: 'Sends a push message to RESP3 clients. Returns the number of connections that receive it.',
  params: () => ({ message: pushMessage() }),
  options: connectionFilter,
  result: countSchema,
  form: 'sync',
} as const;

const resetConnections = {
  summary: 'Resets client connections, including idle ones. Returns their number.',
  options: connectionFilter,
  result: countSchema,
  form: 'sync',
} as const;

export const CLIENT_METHODS = {
  inject,
  push,
  resetConnections,
  'node.inject': inject,
  'node.push': push,
  'node.resetConnections': resetConnections,
  'node.refuseConnections': {
    summary: 'Rejects new client connections to a node. Open connections stay.',
    options: () => ({
      how: optional(oneOf('refuse', 'reset', 'stall'), 'Default refuse.'),
      ...triggerOptionSchemas(),
    }),
    result: faultSchema,
    form: 'sync',
  },
  offerMaintenanceNotices: {
    summary: 'Replies OK to CLIENT MAINT_NOTIFICATIONS until it is disposed.',
    result: faultSchema,
    form: 'sync',
  },
  connect: {
    summary: 'Opens a client connection without a socket.',
    params: () => ({ node: nullish(node()) }),
    result: () => v.unknown(),
    form: 'sync',
    only: 'process',
  },
  'node.createConnection': {
    summary: 'Opens a client connection without a socket.',
    result: () => v.unknown(),
    form: 'sync',
    only: 'process',
  },
  whenCommand: {
    summary: 'Waits in real time until clients send a command, and returns the matching calls.',
    params: () => ({ command: oneOrMore(commandNameSchema()) }),
    options: () => ({
      ...argumentFilter(),
      node: optional(node(), 'Only commands sent to this node.'),
      times: optional(integer(1), 'The number of commands. Default 1.'),
      ...realTimeoutOptionSchemas(),
    }),
    result: () => list(commandCallSchema()),
    effect: 'none',
  },
  whenBlocked: {
    summary: 'Waits in real time until a client blocks on a key, and returns the blocked clients.',
    params: () => ({ key: optional(text(), 'Default: any key.') }),
    options: () => ({ node: optional(node(), 'Only clients of this node.'), ...realTimeoutOptionSchemas() }),
    result: blockedClients,
    effect: 'none',
  },
  blockedClients: {
    summary: 'Lists the clients that are blocked on keys.',
    result: blockedClients,
    form: 'property',
    effect: 'none',
  },
  counters: {
    summary: "Returns a count of clients' commands, connections or redirects.",
    params: () => ({ count: oneOf('commands', 'byCommand', 'topologyRequests', 'connections', 'redirects') }),
    options: () => ({
      name: nullish(commandNameSchema(), 'Count only this command.'),
      node: optional(node(), 'Default: all nodes.'),
    }),
    result: () => v.union([countSchema(), v.record(v.string(), countSchema())]),
    effect: 'none',
    only: 'control',
  },
  clusterHazards: {
    summary: 'Lists what clients did that fails or misbehaves on a cluster. It needs the option hazards.',
    result: () =>
      list(
        named(
          'ClusterHazard',
          v.object({
            kind: oneOf(...HAZARD_KINDS),
            command: text(),
            count: v.number(),
            keys: list(text()),
            remedy: text(),
          }),
        ),
      ),
    form: 'sync',
    effect: 'none',
    worksStopped: true,
  },
  lostWrites: {
    summary: 'Lists acknowledged writes that a failover or restart lost, with the reason.',
    result: () =>
      list(
        named(
          'LostWrite',
          v.object({
            ...commandFields(),
            lostAtMs: v.number(),
            reason: oneOf(
              'not-replicated',
              'replica-not-in-sync',
              'stale-master',
              'restarted-empty',
              'stranded',
            ),
            why: text(),
          }),
        ),
      ),
    form: 'sync',
    effect: 'none',
    needs: ['node-state'],
  },
} as const satisfies Methods;

/** Faults between nodes, and the methods of every fault's handle. */
import * as v from 'valibot';
import type { Methods } from '../method.js';
import {
  callback,
  duration,
  flag,
  integer,
  list,
  named,
  node,
  nonEmpty,
  nullish,
  number,
  oneOf,
  oneOrMore,
  optional,
  realTimeoutOptionSchemas,
  type Schema,
  text,
} from '../schema.js';
import { MESSAGE_TYPES } from '../types/faults.js';
import {
  commandCallSchema,
  countSchema,
  faultSchema,
  inFlightMessageSchema,
  messageFields,
} from './results.js';

export const delaySchema = () =>
  named('Delay', v.union([duration(), v.strictObject({ min: duration(), max: duration() })]));

export const TRIGGER_OPTION_NAMES = ['times', 'after', 'probability'];

export const triggerOptionSchemas = () => ({
  times: optional(integer(1), 'Trigger at most this many times.'),
  after: optional(countSchema(), 'Skip this many matches first.'),
  probability: optional(number(0, 1), 'Trigger with this probability.'),
});

/** An empty array matches nothing. */
const anyOf = <T>(item: Schema<T>): Schema<T | readonly T[]> => v.union([item, list(item)]);

export const messageFilter = () => ({
  from: optional(oneOrMore(node()), 'The sender.'),
  to: optional(oneOrMore(node()), 'The receiver.'),
  between: optional(nonEmpty(node()), 'Both ends are among these nodes.'),
  scope: nullish(anyOf(oneOf('bus', 'replication')), 'The kind of link.'),
  type: optional(anyOf(named('MessageType', oneOf(...MESSAGE_TYPES))), 'The message type.'),
  match: optional(callback()),
});

const partitionOptions = () => ({
  scope: optional(
    oneOrMore(oneOf('bus', 'replication', 'migration', 'clients', 'all')),
    'The traffic to block. Default: everything between nodes.',
  ),
  oneWay: optional(flag(), 'Block only outgoing traffic.'),
});

const messageOptions = () => ({ ...messageFilter(), ...triggerOptionSchemas() });
const linkFault = { result: faultSchema, form: 'sync', needs: ['node-links'] } as const;
const property = { form: 'property', effect: 'none' } as const;

export const FAULT_METHODS = {
  faults: {
    summary: 'Lists the active faults.',
    result: () => list(named('ActiveFault', v.object({ description: text(), hits: countSchema() }))),
    ...property,
  },
  heal: {
    summary: 'Removes every fault: partitions heal and held messages are delivered.',
    isCleanup: true,
    form: 'sync',
  },
  partition: {
    summary: 'Partitions a group of nodes from other nodes.',
    params: () => ({
      group: list(node()),
      others: nullish(list(node()), 'The other side. Default: all other nodes.'),
    }),
    options: partitionOptions,
    ...linkFault,
  },
  isolate: {
    summary: 'Partitions one node from all others.',
    params: () => ({ node: node() }),
    options: partitionOptions,
    ...linkFault,
  },
  delayMessages: {
    summary: 'Delays messages between nodes, in virtual time.',
    params: () => ({ by: delaySchema() }),
    options: messageOptions,
    ...linkFault,
  },
  dropMessages: {
    summary: 'Drops cluster bus messages.',
    options: messageOptions,
    ...linkFault,
    topology: 'cluster',
  },
  holdMessages: {
    summary: 'Holds messages between nodes until the fault is disposed.',
    options: messageOptions,
    ...linkFault,
  },
  inFlight: {
    summary: 'Lists messages between nodes that have been sent but not delivered.',
    options: messageFilter,
    ignores: TRIGGER_OPTION_NAMES,
    result: () => list(inFlightMessageSchema()),
    form: 'sync',
    effect: 'none',
    needs: ['node-links'],
  },
  'node.blackhole': { summary: "Blocks all of a node's traffic, including its clients.", ...linkFault },
  'node.lag': {
    summary: 'Delays replication to a replica.',
    params: () => ({ by: delaySchema() }),
    ...linkFault,
  },
  'node.pauseReplication': { summary: 'Holds replication to a replica.', ...linkFault },

  'fault.hits': { summary: 'Returns how often a fault has triggered.', result: countSchema, ...property },
  'fault.isActive': { summary: 'Returns whether a fault is still active.', result: flag, ...property },
  'fault.log': {
    summary: 'Lists the commands, messages or connections that a fault has triggered on.',
    result: () =>
      list(
        v.union([
          commandCallSchema(),
          named('Message', v.object(messageFields())),
          named('RefusedConnection', v.object({ atMs: v.number(), node: node(), address: text() })),
          named('MissedNews', v.object({ atMs: v.number(), from: v.nullable(node()), type: text() })),
        ]),
      ),
    ...property,
  },
  'fault.held': {
    summary: 'Lists the messages or commands that a fault is holding.',
    result: () =>
      list(
        v.union([
          inFlightMessageSchema(),
          named('HeldCall', v.object({ number: countSchema(), call: commandCallSchema() })),
        ]),
      ),
    ...property,
  },
  'fault.whenHit': {
    summary: 'Waits in real time until a fault has triggered.',
    params: () => ({ times: optional(integer(1), 'The number of hits. Default 1.') }),
    options: realTimeoutOptionSchemas,
    effect: 'none',
  },
  dispose: {
    summary: 'Removes a fault, stops a recording, or aborts an unfinished slot migration.',
    params: () => ({ handle: named('Handle', countSchema()) }),
    effect: 'own',
    only: 'control',
  },
  'message.deliver': { summary: 'Delivers a message or command that inFlight or held listed.', form: 'sync' },
  'message.drop': { summary: 'Drops a bus message that inFlight or held listed.', form: 'sync' },
} as const satisfies Methods;

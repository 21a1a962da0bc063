/** Methods that find nodes, control their processes, and manage their data. */
import * as v from 'valibot';
import { type Duration, parseSignedDuration } from '../../base/duration.js';
import type { Methods } from '../method.js';
import {
  callback,
  customSchema,
  duration,
  flag,
  integer,
  key,
  list,
  named,
  node,
  nonEmpty,
  nullish,
  oneOf,
  optional,
  type Schema,
  slot,
  text,
  withMetadata,
} from '../schema.js';
import { TOPOLOGY_KINDS } from '../topologies.js';
import type { BufferReply, CommandArgument, CommandReply } from '../types/nodes.js';
import { countSchema, hostAndPortSchema, nodeStateSchema, roleSchema } from './results.js';

const argument = () =>
  customSchema<CommandArgument>(
    'argument',
    'a string, a number, a bigint or bytes',
    (value) => ['string', 'number', 'bigint'].includes(typeof value) || ArrayBuffer.isView(value),
  );

export const commandArguments = () =>
  withMetadata(nonEmpty(argument()), { expects: "a command name and its arguments, such as 'GET', 'key'" });

const command = {
  params: () => ({ args: commandArguments() }),
  options: () => ({ follow: optional(flag(), 'Follow MOVED and ASK redirects, except inside MULTI.') }),
  isVariadic: true,
} as const;

/** restore() checks the content. */
const snapshot = (): Schema<{ readonly format: string }> =>
  withMetadata(v.looseObject({ format: text() }), {
    kind: 'snapshot',
    name: 'Snapshot',
    expects: 'the result of snapshot(), or JSON.parse() of its file',
  });

const lookup = { result: node, form: 'sync', effect: 'none', worksStopped: true } as const;

export const portOption = () => ({ port: optional(integer(0, 65_535)) });

export const NODE_METHODS = {
  nodes: {
    summary: 'Lists all nodes, running or not, with their addresses, roles and slots.',
    result: () =>
      list(
        named(
          'NodeInfo',
          v.object({
            name: text(),
            id: text(),
            role: roleSchema(),
            state: nodeStateSchema(),
            slots: text(),
            master: v.nullable(text()),
            host: text(),
            port: countSchema(),
            url: text(),
            uri: text(),
            zone: v.nullable(text()),
          }),
        ),
      ),
    effect: 'none',
    only: 'control',
  },
  describeGroup: {
    summary: 'Returns the name that the Sentinels monitor, the current primary, and the Sentinels.',
    result: () =>
      named(
        'GroupInfo',
        v.object({
          name: text(),
          primary: node(),
          sentinels: list(
            named(
              'SentinelInfo',
              v.object({
                name: text(),
                id: text(),
                state: nodeStateSchema(),
                host: text(),
                port: countSchema(),
                url: text(),
                uri: text(),
              }),
            ),
          ),
        }),
      ),
    effect: 'none',
    only: 'http',
    topology: 'sentinel',
  },
  node: {
    summary: 'Finds a node by its id, address or port.',
    params: () => ({ which: v.unknown() }),
    ...lookup,
    only: 'process',
  },
  nodeForKey: {
    summary: 'Returns the node that serves a key.',
    params: () => ({ key: key() }),
    topology: 'cluster',
    ...lookup,
  },
  nodeForSlot: {
    summary: 'Returns the node that serves a hash slot.',
    params: () => ({ slot: slot() }),
    ...lookup,
    topology: 'cluster',
  },
  // HTTP, the command line and Python give this name to node.command().
  command: {
    summary: 'Runs a command on the master of its key, or on the primary, and returns the reply.',
    params: command.params,
    isVariadic: true,
    result: () => customSchema<CommandReply>('reply', 'a reply', () => true),
    only: 'process',
  },
  masterOfCommand: {
    summary: 'Returns the node that command() of a shared handle sends these arguments to.',
    params: command.params,
    isVariadic: true,
    result: node,
    effect: 'none',
    only: 'rpc',
  },
  'node.command': {
    summary:
      'Runs a command on a node and returns the reply. Calls share one connection, which keeps its state.',
    ...command,
    result: () => customSchema<CommandReply>('reply', 'a reply', () => true),
  },
  'node.commandBuffer': {
    summary: 'Runs a command on a node and returns the reply with bytes in place of strings.',
    ...command,
    result: () => customSchema<BufferReply>('bytes-reply', 'a reply', () => true),
  },
  'node.kill': { summary: 'Kills a node, like SIGKILL.', allow: ['kill'], worksWithFakeTicks: true },
  'node.restart': {
    summary: 'Restarts a node on the same ports.',
    isCleanup: true,
    options: () => ({
      data: optional(oneOf('kept', 'lost'), 'Default: it loads what is on its disk.'),
      loadingFor: nullish(duration(), 'Virtual time during which it replies LOADING.'),
      nodesConf: optional(oneOf('kept', 'lost'), 'If lost, it restarts as a new node outside the cluster.'),
    }),
    needs: ['start-nodes'],
    worksWithFakeTicks: true,
    skipsTime: true,
  },
  'node.pause': {
    summary: 'Suspends a node, like SIGSTOP. Its sockets stay open.',
    form: 'sync',
    needs: ['pause-nodes'],
  },
  'node.resume': { summary: 'Resumes a paused node, like SIGCONT.', isCleanup: true, form: 'sync' },
  'node.jumpClock': {
    summary: "Moves one node's clock forward or back.",
    params: () => ({
      by: customSchema<Duration>(
        'signed-duration',
        "milliseconds or a string such as '1h' or '-30s'",
        (value) => parseSignedDuration(value) !== null,
      ),
    }),
    form: 'sync',
    needs: ['virtual-time'],
  },
  flush: { summary: 'Deletes all keys.', allow: ['flush'], worksWithFakeTicks: true },
  snapshot: {
    summary: 'Returns all keys, TTLs and functions as JSON for restore.',
    result: snapshot,
    effect: 'none',
  },
  restore: {
    summary: 'Replaces all data with a snapshot.',
    params: () => ({ saved: snapshot() }),
    allow: ['flush'],
  },
  reset: {
    summary: 'Restores the initial data, configuration and topology, and removes all faults.',
    canBeHook: true,
    options: () => ({
      rewind: optional(
        flag(),
        'Set the clock back to the start time, or to the present if there is none. Default true.',
      ),
      cancel: optional(flag(), 'First end all pending calls, such as waits and armed failovers.'),
      waitForClients: optional(
        flag(),
        'Wait up to a second for disconnected clients to reconnect, and delete the data after that. Default true.',
      ),
    }),
    allow: ['flush'],
    skipsTime: true,
  },
  beforeTest: {
    summary:
      'Resets or flushes shared nodes for a hook, and lets the clients reconnect before it deletes the data.',
    params: () => ({ resets: flag(), waitMs: integer(0, 60_000) }),
    skipsTime: true,
    only: 'rpc',
  },
  endOutage: {
    summary:
      'Ends the faults of shared nodes and restarts the stopped ones, for the hooks that follow a test.',
    params: () => ({ waitMs: integer(0, 60_000) }),
    skipsTime: true,
    only: 'rpc',
  },
  offerScript: {
    summary: "Gives the drill command the functions of the user's script.",
    params: () => ({ functions: v.record(v.string(), callback()) }),
    only: 'rpc',
  },
  stop: { summary: 'Stops all nodes and the HTTP API.', only: 'http' },
  info: {
    summary:
      'Returns the topology, the random seed, the addresses for clients, and the CA certificate if TLS is on.',
    result: () =>
      named(
        'Info',
        v.object({
          topology: oneOf(...TOPOLOGY_KINDS),
          seed: countSchema(),
          seeds: list(hostAndPortSchema()),
          ca: v.nullable(text()),
        }),
      ),
    effect: 'none',
    only: 'http',
  },
  openControl: {
    summary: 'Starts the HTTP API and the web UI.',
    options: portOption,
    worksWithFakeTicks: true,
    result: () => v.unknown(),
    only: 'process',
  },
} as const satisfies Methods;

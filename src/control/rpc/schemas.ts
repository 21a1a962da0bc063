/** What parameters of the control methods look like: JSON schemas, from which the OpenAPI description is made, and by which callers without objects name nodes. */

export interface Schema {
  readonly type?: 'string' | 'number' | 'integer' | 'boolean' | 'object' | 'array';
  readonly description?: string;
  readonly enum?: readonly string[];
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: boolean | Schema;
}

/** Parameters by name; one that ends in `?` may be left out. */
export type Takes = Readonly<Record<string, Schema>>;

const text = (description: string): Schema => ({ type: 'string', description });
const oneOf = (description: string, ...words: readonly string[]): Schema => ({
  type: 'string',
  enum: words,
  description,
});
const listOf = (items: Schema): Schema => ({ type: 'array', items });
const orList = (schema: Schema): Schema => ({ anyOf: [schema, listOf(schema)] });
const options = (description: string, properties: Takes): Schema => ({
  type: 'object',
  description,
  ...named(properties),
});

/** An object's part of a schema, from parameters by name. */
export function named(takes: Takes): Pick<Schema, 'properties' | 'required' | 'additionalProperties'> {
  const entries = Object.entries(takes);
  const required = entries.map(([name]) => name).filter((name) => !name.endsWith('?'));
  return {
    properties: Object.fromEntries(entries.map(([name, schema]) => [name.replace('?', ''), schema])),
    ...(required.length === 0 ? {} : { required }),
    additionalProperties: false,
  };
}

export const ANY: Schema = {};
export const FLAG: Schema = { type: 'boolean' };
export const COUNT: Schema = { type: 'integer', minimum: 0 };
export const TEXT: Schema = { type: 'string' };
export const WORDS = oneOf;
export const SLOT: Schema = { type: 'integer', minimum: 0, maximum: 16_383, description: 'A hash slot.' };
export const HANDLE: Schema = {
  type: 'integer',
  description: 'The number of a fault, a move or a recording, as the call that made it gave it.',
};
export const NUMBER: Schema = {
  type: 'integer',
  description: 'The number of a message or a held command, as `inFlight` or `held` gave it.',
};
export const NODE: Schema = {
  anyOf: [{ type: 'string' }, { type: 'integer' }],
  description: 'A node by its port, its `host:port` or its id.',
};
/** Where a redirection leads to. */
export const PLACE: Schema = {
  anyOf: [{ type: 'string' }, { type: 'integer' }],
  description: 'A node as elsewhere, or any `host:port`.',
};
export const NODES: Schema = listOf(NODE);
export const NODE_OR_NODES: Schema = orList(NODE);
export const DURATION: Schema = {
  anyOf: [{ type: 'string' }, { type: 'number' }],
  description: "Milliseconds, or a text such as '15s', '500ms', '30d'.",
};
export const SIGNED_DURATION: Schema = {
  ...DURATION,
  description: "Milliseconds, or a text such as '15s', '1h'; back with a minus: '-1h'.",
};
export const DELAY: Schema = {
  anyOf: [DURATION, options('Each draws from this range.', { min: DURATION, max: DURATION })],
};
export const TIME: Schema = { type: 'number', description: 'Virtual time, Unix milliseconds.' };
export const REAL_TIMEOUT: Schema = {
  type: 'number',
  description: 'Real time after which it gives up, ms. Default 5000.',
};
export const WHAT = text('What is waited for, for the error message.');

export const CONDITION: Schema = {
  description:
    "'ok', 'converged', 'in-sync', or a moment: { role, node }, { state, node }, { slot, node } or { event, node, times }.",
  anyOf: [
    oneOf('A state of the whole cluster.', 'ok', 'converged', 'in-sync'),
    options('A moment that has a name.', {
      'role?': oneOf('', 'master', 'replica'),
      'state?': oneOf('', 'running', 'paused', 'stopped'),
      'slot?': SLOT,
      'event?': text("A kind of event of the timeline, such as 'promoted'."),
      'node?': NODE,
      'not?': NODE,
      'times?': COUNT,
    }),
  ],
};

/** How often a fault takes effect. */
export const HITS: Takes = {
  'times?': { type: 'integer', minimum: 1, description: 'At most that often.' },
  'after?': { ...COUNT, description: 'Not on the first ones.' },
  'probability?': { type: 'number', minimum: 0, maximum: 1 },
};

/** Which messages between nodes. */
export const MESSAGES: Takes = {
  'from?': NODE_OR_NODES,
  'to?': NODE_OR_NODES,
  'between?': NODES,
  'scope?': orList(oneOf('Default: the bus.', 'bus', 'replication')),
  'type?': orList(text("Such as 'PING' or 'FAILOVER_AUTH_REQUEST'.")),
};

/** Which connections of clients. */
export const CLIENTS: Takes = {
  'client?': options('Which connections.', { 'name?': TEXT, 'id?': COUNT, 'address?': TEXT }),
};

/** Which commands of which clients. */
export const CALLS: Takes = {
  'command?': orList(text("Such as 'GET' or 'CLUSTER SLOTS'.")),
  'key?': text("One of the command's keys."),
  'slot?': { anyOf: [SLOT, { ...listOf(SLOT), minItems: 2, maxItems: 2 }] },
  ...CLIENTS,
};

/** Which events of the timeline. */
export const EVENTS: Takes = {
  'kind?': orList(text("Such as 'promoted' or 'vote-granted'.")),
  'node?': NODE,
  'since?': TIME,
  'until?': TIME,
  'last?': { ...COUNT, description: 'Only the last so many.' },
};

export const SCOPES: Schema = orList(
  oneOf(
    'What is cut. Default: all between nodes, so that clients still reach them.',
    'bus',
    'replication',
    'migration',
    'clients',
    'all',
  ),
);

const STRIKES_AT = oneOf('Before the command is executed, or at its reply.', 'command', 'reply');
const ENDING = oneOf('How the connection ends.', 'close', 'reset');

export const CLIENT_FAULT: Schema = options('What happens: one of error, moved, ask, delay, hold...', {
  'error?': text("A word for Redis's own text ('LOADING'), or any text ('ERR no')."),
  'moved?': PLACE,
  'ask?': PLACE,
  'slot?': SLOT,
  'delay?': DELAY,
  'at?': STRIKES_AT,
  'clock?': oneOf('', 'virtual', 'real'),
  'hold?': STRIKES_AT,
  'reset?': STRIKES_AT,
  'close?': STRIKES_AT,
  'stall?': STRIKES_AT,
  'truncate?': COUNT,
  'closeAfterReplies?': COUNT,
  'ending?': ENDING,
});

const NOTICE_SLOTS: Schema = {
  description: "Hash slots: '0-99,200', one slot, or ranges [[0, 99], [200, 200]].",
  anyOf: [TEXT, SLOT, listOf(listOf(SLOT))],
};

export const PUSH: Schema = {
  description: "The items of any push (['invalidate', ['key']]), or a maintenance notice by its name.",
  anyOf: [
    { ...listOf(ANY), minItems: 1 },
    options('A notice of Redis Enterprise.', {
      notice: oneOf(
        '',
        'MOVING',
        'MIGRATING',
        'MIGRATED',
        'FAILING_OVER',
        'FAILED_OVER',
        'SMIGRATING',
        'SMIGRATED',
      ),
      'to?': PLACE,
      'within?': DURATION,
      'shards?': TEXT,
      'slots?': NOTICE_SLOTS,
      'moves?': listOf(options('', { from: PLACE, to: PLACE, slots: NOTICE_SLOTS })),
      'sequence?': COUNT,
    }),
  ],
};

export const ADDRESSES: Schema = {
  ...listOf(TEXT),
  description: 'A `host:port` for each node, in the order of the nodes.',
};

export const PAUSE_AT: Schema = {
  description: 'Where the move stops; left out, it goes on to the end.',
  anyOf: [
    oneOf('', 'importing', 'migrating', 'node-dst', 'node-src'),
    options('After so many keys, or after these.', { keys: { anyOf: [COUNT, listOf(TEXT)] } }),
  ],
};

export const FAILOVER: Takes = {
  'mode?': oneOf('Default graceful.', 'graceful', 'force', 'takeover', 'crash'),
  'oldMaster?': oneOf('What becomes of the old master.', 'replica', 'dead', 'partitioned'),
  'after?': options('When clients have sent the master that many more commands.', {
    commands: COUNT,
    'command?': TEXT,
    'timeout?': DURATION,
    'timeoutMs?': REAL_TIMEOUT,
  }),
};

export const WEIGHTS: Schema = {
  type: 'object',
  description: 'Weight of a master by its `host:port` or port; 0 = it gives all its slots away.',
  additionalProperties: { type: 'number', minimum: 0 },
};

export const OR_TRUE = (takes: Takes): Schema => ({ anyOf: [FLAG, options('', takes)] });
export const EPOCHS: Schema = { ...listOf(COUNT), minItems: 2, maxItems: 2 };
export const ARGUMENTS: Schema = {
  type: 'array',
  minItems: 1,
  items: { anyOf: [{ type: 'string' }, { type: 'number' }] },
  description: "The command, word by word: ['SET', 'key', 'value'].",
};

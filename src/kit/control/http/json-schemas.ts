/** Converts the valibot schemas of the control methods to JSON Schema. */
import { type JsonSchema, toJsonSchema } from '@valibot/to-json-schema';
import { metadataOf, type Schema, type ValueKind } from '../../../api/schema.js';
import { isInProcessOnly, type SchemaNode } from '../../../api/schema-walk.js';

const reference = (name: string): JsonSchema => ({ $ref: `#/components/schemas/${name}` });
const either = (description: string, ...anyOf: JsonSchema[]): JsonSchema => ({ description, anyOf });
const wrapper = (name: string, value: JsonSchema): JsonSchema => ({
  type: 'object',
  required: [name],
  properties: { [name]: value },
  additionalProperties: false,
});

const STRING: JsonSchema = { type: 'string' };
const NUMBER: JsonSchema = { type: 'number' };
const INTEGER: JsonSchema = { type: 'integer' };
const BASE64: JsonSchema = { type: 'string', contentEncoding: 'base64' };
const BYTES = wrapper('$bytes', BASE64);
const OTHER_REPLIES: JsonSchema[] = [INTEGER, { type: 'null' }, { type: 'array', items: {} }];
const NODE = either('A node, by its port, `host:port` or id.', STRING, INTEGER);

const TEXT = either('UTF-8 text, or other bytes.', STRING, BYTES);
const SCORE = either('A score.', NUMBER, { enum: ['Infinity', '-Infinity'] });

const arrayOf = (items: JsonSchema): JsonSchema => ({ type: 'array', items });
const pairsOf = (second: JsonSchema): JsonSchema =>
  arrayOf({ type: 'array', prefixItems: [TEXT, second], minItems: 2, maxItems: 2 });
const entry = (type: string, value: JsonSchema): JsonSchema => ({
  type: 'object',
  required: ['key', 'type', 'value'],
  properties: { key: TEXT, type: { const: type }, value },
});
/** The keys of setData and getData: see api/data/entry.ts. */
const ENTRIES = arrayOf(
  either(
    'A key with its type and value.',
    entry('string', TEXT),
    entry('hash', pairsOf(TEXT)),
    entry('list', arrayOf(TEXT)),
    entry('set', arrayOf(TEXT)),
    entry('zset', pairsOf(SCORE)),
    entry(
      'stream',
      arrayOf({ type: 'object', required: ['fields'], properties: { id: STRING, fields: pairsOf(TEXT) } }),
    ),
    entry('json', { ...STRING, description: 'The document as JSON text.' }),
    entry('other', { ...STRING, description: 'The reply of TYPE. setData refuses such an entry.' }),
  ),
);

/** The JSON forms of values that valibot checks with a function. */
const LEAVES: Partial<Record<ValueKind, readonly [name: string, schema: JsonSchema]>> = {
  node: ['Node', NODE],
  reporter: ['Node', NODE],
  place: ['Place', either('A node, or any `host:port`.', STRING, INTEGER)],
  duration: ['Duration', either("Milliseconds, or a string such as '15s'.", STRING, NUMBER)],
  'signed-duration': ['SignedDuration', either("Milliseconds, or a string such as '-1h'.", STRING, NUMBER)],
  time: ['Time', { ...NUMBER, description: 'Virtual time, Unix milliseconds.' }],
  version: ['Version', either("A release, such as '7.2' or 'valkey-9.1'.", STRING, NUMBER)],
  key: ['Key', either('A string, or bytes.', STRING, BYTES)],
  argument: ['Argument', either('A string, a number, or bytes.', STRING, NUMBER, BYTES)],
  pattern: [
    'Pattern',
    either(
      'A string, or the source and flags of a regular expression.',
      STRING,
      wrapper('$regexp', { type: 'array', items: STRING }),
    ),
  ],
  weights: [
    'Weights',
    {
      type: 'object',
      description: 'Weights by port or `host:port`.',
      additionalProperties: { ...NUMBER, minimum: 0 },
    },
  ],
  data: [
    'Data',
    either('Entries, or an object of strings, hashes (objects) and lists (arrays) by key.', ENTRIES, {
      type: 'object',
    }),
  ],
  entries: ['Entries', ENTRIES],
  reply: ['Reply', either('A RESP2 reply. The items of an array are replies too.', STRING, ...OTHER_REPLIES)],
  'bytes-reply': [
    'BytesReply',
    either('A RESP2 reply with every string in base64.', BASE64, ...OTHER_REPLIES),
  ],
};

/**
 * Converts one schema.
 * @param components receives the schemas that have a name.
 */
export function jsonSchemaOf(
  schema: Schema,
  use: 'parameter' | 'result',
  components: Record<string, JsonSchema>,
): JsonSchema {
  const { $schema: _, ...converted } = toJsonSchema(schema, {
    target: 'draft-2020-12',
    overrideSchema: ({ valibotSchema, jsonSchema }) => {
      const { kind, name, about } = metadataOf(valibotSchema);
      if (isInProcessOnly(valibotSchema as Schema)) return {};
      if (kind === 'node' && use === 'result') return { ...STRING, description: "The node's `host:port`." };
      const [title, json] = (kind && LEAVES[kind]) ?? [
        name,
        remotePart(valibotSchema as SchemaNode, jsonSchema),
      ];
      if (title === undefined) return about ? { ...json, description: about } : json;
      components[title] = { ...json, title };
      return reference(title);
    },
  });
  return converted;
}

/**
 * Removes from a JSON Schema the options that take functions, and bounds that only reflect the range of a
 * double.
 */
function remotePart({ type, options = [], entries }: SchemaNode, json: JsonSchema): JsonSchema {
  const { anyOf = [], properties = {}, maximum = 0 } = json;
  if (type === 'union')
    return { ...json, anyOf: anyOf.filter((_, index) => !isInProcessOnly(options[index] as Schema)) };
  if (entries !== undefined)
    return {
      ...json,
      properties: Object.fromEntries(
        Object.entries(properties).filter(([name]) => !isInProcessOnly(entries[name] as Schema)),
      ),
    };
  const { maximum: _, ...unbounded } = json;
  return maximum >= Number.MAX_SAFE_INTEGER ? unbounded : json;
}

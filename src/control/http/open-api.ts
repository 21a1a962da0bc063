/** The OpenAPI description of the HTTP API, made of the declarations of the methods. */
import {
  CLIENT_FAULT,
  CONDITION,
  DELAY,
  DURATION,
  HANDLE,
  NODE,
  named,
  PLACE,
  type Schema,
  SLOT,
  type Takes,
} from '../rpc/schemas.js';
import { VERBS, type VerbMethod } from './verbs.js';

/** Schemas that the description names once. */
const COMPONENTS: ReadonlyMap<Schema, string> = new Map([
  [NODE, 'Node'],
  [PLACE, 'Place'],
  [DURATION, 'Duration'],
  [DELAY, 'Delay'],
  [SLOT, 'Slot'],
  [HANDLE, 'Handle'],
  [CONDITION, 'Condition'],
  [CLIENT_FAULT, 'ClientFault'],
]);

const ERROR = {
  type: 'object',
  required: ['error'],
  properties: {
    error: {
      type: 'object',
      required: ['code', 'message'],
      properties: { code: { type: 'string' }, message: { type: 'string' } },
    },
  },
};

const RESPONSES = {
  200: { description: 'What the call gave, as JSON.', content: { 'application/json': { schema: {} } } },
  400: failure('A parameter is missing, unknown or wrong.'),
  401: failure('The token of the control address is missing or wrong.'),
  403: failure('The request came from another page, or by another host name.'),
  409: failure('The cluster could not do it: the message says why.'),
};

/** @param version of this package. */
export function openApi(version: string): object {
  const paths = Object.fromEntries(
    [...VERBS].map(([verb, methods]) => [`/v1/${verb}`, operationsOf(verb, methods)]),
  );
  return {
    openapi: '3.1.0',
    info: {
      title: 'redis-test-cluster',
      version,
      description: 'Steers one running test cluster: its time, its nodes and its faults.',
    },
    servers: [{ url: '/' }],
    security: [{ bearer: [] }, { token: [] }],
    paths: { ...paths, '/v1/events': EVENT_STREAM, '/v1/stop': STOP },
    components: {
      securitySchemes: {
        bearer: { type: 'http', scheme: 'bearer' },
        token: { type: 'apiKey', in: 'query', name: 'token' },
      },
      schemas: Object.fromEntries(
        [...COMPONENTS].map(([schema, name]) => [name, { ...written(schema, true), title: name }]),
      ),
    },
  };
}

const EVENT_STREAM = {
  get: {
    operationId: 'events',
    summary:
      'What happens, as Server-Sent Events: first the events after the number `after`, then each as it comes.',
    parameters: [{ name: 'after', in: 'query', required: false, schema: { type: 'integer', minimum: 0 } }],
    responses: {
      ...RESPONSES,
      200: {
        description: 'A JSON object for each event: number, atMs, node, kind, text, event.',
        content: { 'text/event-stream': { schema: { type: 'string' } } },
      },
    },
  },
};

const STOP = {
  post: {
    operationId: 'stop',
    summary: 'Ends the cluster, and with it this address.',
    responses: RESPONSES,
  },
};

function operationsOf(verb: string, methods: readonly VerbMethod[]): object {
  const summary = methods.map(({ method }) => method.says).join(' ');
  const schema = bodyOf(methods);
  const post = {
    operationId: verb,
    summary,
    ...(Object.keys(schema.properties ?? {}).length === 0
      ? {}
      : {
          requestBody: {
            required: (schema.required ?? []).length > 0,
            content: { 'application/json': { schema: written(schema) } },
          },
        }),
    responses: RESPONSES,
  };
  if (!methods.every(({ method }) => method.isSafe)) return { post };
  const parameters = Object.entries(schema.properties ?? {}).map(([name, property]) => ({
    name,
    in: 'query',
    required: schema.required?.includes(name) ?? false,
    schema: written(property),
  }));
  return { get: { operationId: `${verb}Get`, summary, parameters, responses: RESPONSES }, post };
}

/** Parameters of all that share the verb; needed is what each of them needs. */
function bodyOf(methods: readonly VerbMethod[]): Schema {
  const names = new Map<string, Schema>();
  for (const { method } of methods) {
    for (const [name, schema] of Object.entries(method.takes)) names.set(name.replace('?', ''), schema);
  }
  const takes: Takes = Object.fromEntries(
    [...names].map(([name, schema]) => [
      methods.every(({ method }) => name in method.takes) ? name : `${name}?`,
      schema,
    ]),
  );
  return { type: 'object', ...named(takes) };
}

/** With references to what has a name. @param whole not itself. */
function written(schema: Schema, whole = false): object {
  const name = COMPONENTS.get(schema);
  if (name !== undefined && !whole) return { $ref: `#/components/schemas/${name}` };
  const { anyOf, items, properties, additionalProperties, description, ...plain } = schema;
  return {
    ...plain,
    ...(description === undefined || description === '' ? {} : { description }),
    ...(anyOf === undefined ? {} : { anyOf: anyOf.map((one) => written(one)) }),
    ...(items === undefined ? {} : { items: written(items) }),
    ...(properties === undefined
      ? {}
      : {
          properties: Object.fromEntries(
            Object.entries(properties).map(([property, one]) => [property, written(one)]),
          ),
        }),
    ...(additionalProperties === undefined
      ? {}
      : {
          additionalProperties:
            typeof additionalProperties === 'boolean' ? additionalProperties : written(additionalProperties),
        }),
  };
}

function failure(description: string): object {
  return { description, content: { 'application/json': { schema: ERROR } } };
}

/** The HTTP routes of a built package with their parameters, read from a running cluster. Each POST route is also a subcommand. */

/**
 * @typedef {{ $ref?: string, enum?: unknown[], const?: unknown, items?: Schema, properties?: Record<string, Schema>,
 *   required?: string[], anyOf?: Schema[], oneOf?: Schema[], allOf?: Schema[] }} Schema
 * @typedef {{ parameters?: { name: string }[], requestBody?: { content: Record<string, { schema: Schema }> } }} Operation
 * @typedef {{ paths: Record<string, Record<string, Operation>>, components: { schemas: Record<string, Schema> } }} OpenApi
 */

/** @param {typeof import('../../src/index.js')} library */
export async function routeLines(library) {
  const cluster = await library.startCluster(1, 0);
  try {
    const url = new URL((await cluster.openControl()).address);
    url.pathname = '/openapi.json';
    return [...linesOf(/** @type {OpenApi} */ (await (await fetch(url)).json()))];
  } finally {
    await cluster.stop();
  }
}

/** @param {OpenApi} description */
function* linesOf({ paths, components }) {
  /** @param {string} path @param {Schema | undefined} schema @param {Schema[]} outer @returns {Generator<string>} */
  function* parameters(path, schema, outer) {
    if (schema === undefined || outer.includes(schema)) return;
    const { $ref = '', items, properties = {}, required = [], anyOf = [], oneOf = [], allOf = [] } = schema;
    const inner = [...outer, schema];
    for (const value of schema.enum ?? ('const' in schema ? [schema.const] : []))
      yield `${path}: ${JSON.stringify(value)}`;
    for (const part of [components.schemas[$ref.replace(/.*\//, '')], items, ...anyOf, ...oneOf, ...allOf])
      yield* parameters(path, part, inner);
    // A property that some alternative does without is optional.
    const variants = [...anyOf, ...oneOf].filter((variant) => variant.properties !== undefined);
    for (const name of variants.flatMap((variant) => variant.required ?? []))
      if (variants.some((variant) => !variant.required?.includes(name))) yield `${path} ${name}: optional`;
    for (const [name, property] of Object.entries(properties)) {
      yield `${path} ${name}`;
      if (!required.includes(name)) yield `${path} ${name}: optional`;
      yield* parameters(`${path} ${name}`, property, inner);
    }
  }
  for (const [path, operations] of Object.entries(paths))
    for (const [method, operation] of Object.entries(operations)) {
      const route = `route ${path} ${method.toUpperCase()}`;
      yield route;
      for (const { name } of operation.parameters ?? []) yield `${route} ${name}`;
      yield* parameters(route, operation.requestBody?.content['application/json']?.schema, []);
    }
}

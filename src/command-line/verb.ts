/** `redis-test-cluster <verb>`: one call to a running cluster. What there is, and what it takes, the cluster's own description says. */
import { request } from 'node:http';
import { didYouMean } from '../base/arguments.js';
import { textValue } from '../control/http/text-value.js';
import type { Schema } from '../control/rpc/schemas.js';
import { CommandLineError, UsageError } from './command-line-error.js';
import { runningClusters } from './running-clusters.js';

interface Operation {
  readonly summary: string;
  readonly requestBody?: {
    readonly content: { readonly 'application/json': { readonly schema: Schema } };
  };
}

interface Description {
  readonly paths: Readonly<Record<string, { readonly post?: Operation; readonly get?: Operation }>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

interface Options {
  readonly words: readonly string[];
  readonly named: ReadonlyMap<string, string>;
}

/** @returns the exit code. */
export async function callVerb(given: string, args: readonly string[]): Promise<number> {
  const meant = given.includes('start') ? '' : didYouMean(given, ['start', 'server', 'help']);
  if (meant !== '') throw new UsageError(`there is no '${given}'${meant}`);
  const options = optionsOf(args);
  const { address, description } = await findCluster(given, options.named.get('at'));
  if (given === 'verbs') {
    process.stdout.write(listOf(description));
    return 0;
  }
  const verb = camelCase(given);
  const operation = description.paths[`/v1/${verb}`]?.post;
  if (operation === undefined) throw unknownSubcommand(given);
  const schema = operation.requestBody?.content['application/json'].schema ?? {};
  if (options.named.has('help')) {
    process.stdout.write(`${usageOf(verb, schema)}\n${operation.summary}\n`);
    return 0;
  }
  const params = paramsOf(verb, schema, options, description);
  print(await ask(address, `/v1/${verb}`, params), options.named.has('json'));
  return 0;
}

/** A running cluster decides which subcommands exist, since it may be of another release. Without one, this release does. */
async function findCluster(
  given: string,
  at: string | undefined,
): Promise<{ address: URL; description: Description }> {
  try {
    const address = addressOf(at);
    return { address, description: (await ask(address, '/openapi.json')) as Description };
  } catch (error) {
    const { isSubcommand } = await import('./subcommands.js');
    throw isSubcommand(camelCase(given)) ? error : unknownSubcommand(given);
  }
}

function unknownSubcommand(given: string): UsageError {
  return new UsageError(
    `there is no '${given}'; redis-test-cluster verbs lists what a running cluster can be asked, and --help the rest`,
  );
}

/** Words fill the parameters in their order, those first that are needed; the last one that is a list takes all the others. */
function paramsOf(verb: string, schema: Schema, { words, named }: Options, description: Description): object {
  const properties = schema.properties ?? {};
  const whole = (one: Schema): Schema => {
    const name = (one as { readonly $ref?: string }).$ref?.split('/').at(-1);
    return name === undefined ? one : (description.components.schemas[name] ?? one);
  };
  const params: Record<string, unknown> = {};
  for (const [name, text] of named) {
    if (name === 'at' || name === 'json') continue;
    const property = properties[name];
    if (property === undefined)
      throw new CommandLineError(`${verb} has no option --${name}; it is used so: ${usageOf(verb, schema)}`);
    params[name] = textValue(property, text, whole);
  }
  const required = schema.required ?? [];
  const order = [...required, ...Object.keys(properties).filter((name) => !required.includes(name))];
  let rest = [...words];
  for (const name of order) {
    if (rest.length === 0) break;
    if (name in params) continue;
    const property = whole(properties[name] ?? {});
    if (property.type === 'array') {
      params[name] = rest.map((word) => textValue(property.items, word, whole));
      rest = [];
    } else params[name] = textValue(property, rest.shift() as string, whole);
  }
  if (rest.length > 0)
    throw new UsageError(`'${rest[0]}' is too much; it is used so: ${usageOf(verb, schema)}`);
  return params;
}

function usageOf(verb: string, { properties = {}, required = [] }: Schema): string {
  const needed = required.map((name) => `<${name}>`);
  const others = Object.keys(properties).filter((name) => !required.includes(name));
  return ['redis-test-cluster', verb, ...needed, ...others.map((name) => `[--${name} ...]`)].join(' ');
}

function listOf({ paths }: Description): string {
  const lines = Object.entries(paths)
    .filter(([, { post }]) => post !== undefined)
    .map(([path, { post }]) => `  ${path.replace('/v1/', '').padEnd(18)} ${post?.summary ?? ''}\n`);
  return `Verbs of a running cluster (redis-test-cluster <verb> --help says more):\n${lines.sort().join('')}`;
}

/** `--name value`, `--name=value`; of flags the value may be left out. After `--` all are words. */
function optionsOf(args: readonly string[]): Options {
  const words: string[] = [];
  const named = new Map<string, string>();
  for (let index = 0; index < args.length; index++) {
    const arg = args[index] as string;
    if (arg === '--') return { words: [...words, ...args.slice(index + 1)], named };
    const match = /^--([a-z][a-z-]*)(?:=(.*))?$/is.exec(arg);
    if (match === null) {
      words.push(arg);
      continue;
    }
    const [, name = '', value] = match;
    const next = args[index + 1];
    const isFlag = name === 'json' || name === 'help' || next === undefined || next.startsWith('--');
    if (value === undefined && !isFlag) index++;
    named.set(camelCase(name), value ?? (isFlag ? 'true' : (next as string)));
  }
  return { words, named };
}

function camelCase(name: string): string {
  return name.replace(/-([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

/** @param at an address, or the port of one. */
function addressOf(at: string | undefined): URL {
  const given = at ?? process.env['REDIS_TEST_CLUSTER_CONTROL'];
  if (given !== undefined && given !== '' && !/^\d+$/.test(given)) return parsed(given);
  const running = runningClusters().map(({ address }) => new URL(address));
  const meant = given === undefined || given === '' ? running : running.filter(({ port }) => port === given);
  const [only, another] = meant;
  if (only === undefined)
    throw new CommandLineError(
      given === undefined || given === ''
        ? 'no cluster runs that can be asked: redis-test-cluster start --control starts one'
        : `no cluster runs with the control port ${given}`,
    );
  if (another !== undefined)
    throw new CommandLineError(
      `several clusters run: choose one with --at ${meant.map(({ port }) => port).join(' or --at ')}`,
    );
  return only;
}

function parsed(address: string): URL {
  if (URL.canParse(address)) return new URL(address);
  throw new CommandLineError(
    `a control address looks like http://127.0.0.1:41234/?token=..., or is the port alone; got '${address}'`,
  );
}

/** @param params undefined: it is only looked at. */
function ask(address: URL, path: string, params?: object): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const { hostname, port, searchParams } = address;
    const sent = request(
      {
        host: hostname,
        port,
        path,
        method: params === undefined ? 'GET' : 'POST',
        headers: { Authorization: `Bearer ${searchParams.get('token') ?? ''}` },
      },
      (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.once('error', reject);
        response.once('end', () => {
          const result = JSON.parse(Buffer.concat(chunks).toString('utf8')) as {
            readonly error?: { readonly message: string };
          } | null;
          if (response.statusCode === 200) resolve(result);
          else reject(new CommandLineError(result?.error?.message ?? `HTTP ${response.statusCode}`));
        });
      },
    );
    sent.once('error', (error) =>
      reject(new CommandLineError(`no cluster answers at ${hostname}:${port}: ${error.message}`)),
    );
    sent.end(params === undefined ? '' : JSON.stringify(params));
  });
}

function print(result: unknown, asJson: boolean): void {
  if (asJson) process.stdout.write(`${JSON.stringify(result)}\n`);
  else if (typeof result === 'string') process.stdout.write(`${result}\n`);
  else if (result !== null) process.stdout.write(`${JSON.stringify(result, null, 2)}\n`);
}

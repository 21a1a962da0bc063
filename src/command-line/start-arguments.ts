/** The arguments of `redis-test-cluster start`. */
import { parseArgs } from 'node:util';
import { didYouMean } from '../base/arguments.js';
import type { ClusterOptions } from '../start/cluster-options.js';
import { CommandLineError, UsageError } from './command-line-error.js';

export interface StartArguments {
  readonly cluster: ClusterOptions;
  readonly json: boolean;
  /** Port of the control address, 0 = any; null = none is wanted. */
  readonly control: number | null;
  /** For the shell. */
  readonly exec: string | null;
  readonly background: boolean;
}

type Config = NonNullable<ClusterOptions['config']>;

/** Each value of these is a line of its own, as in redis.conf. */
const LINES = ['user', 'rename-command'];
/** Several values of these add up; an empty one takes away what was before. */
const ADDED_UP = ['save', 'client-output-buffer-limit'];

const OPTIONS = {
  masters: { type: 'string' },
  replicas: { type: 'string' },
  port: { type: 'string' },
  'node-timeout': { type: 'string' },
  version: { type: 'string' },
  seed: { type: 'string' },
  config: { type: 'string', multiple: true },
  json: { type: 'boolean', default: false },
  control: { type: 'string' },
  exec: { type: 'string' },
  background: { type: 'boolean', default: false },
} as const;

/** @throws CommandLineError, and what parseArgs throws. */
export function parseStartArguments(args: readonly string[]): StartArguments {
  const given = withControlPort(args);
  refuseUnknown(given);
  const { values, positionals } = parseArgs({ args: given, allowPositionals: true, options: OPTIONS });
  if (positionals.length > 2)
    throw new UsageError(
      `start takes the number of masters and of replicas, as in: redis-test-cluster start 3 1; got ${positionals.join(' ')}`,
    );
  for (const [index, name] of (['masters', 'replicas'] as const).entries())
    if (positionals[index] !== undefined && values[name] !== undefined)
      throw new CommandLineError(
        `the number of ${name} is said twice: ${positionals[index]}, and --${name} ${values[name]}`,
      );
  const [masters = values.masters, replicas = values.replicas] = positionals;
  if (values.background && values.exec !== undefined)
    throw new CommandLineError('--exec ends with its command: it does not go with --background');
  const { port, seed, version, config } = values;
  const timeout = values['node-timeout'];
  return {
    cluster: {
      ...(masters === undefined ? {} : { masters: numberOf('the number of masters', masters) }),
      ...(replicas === undefined ? {} : { replicas: numberOf('the number of replicas', replicas) }),
      ...(port === undefined ? {} : { port: numberOf('--port', port) }),
      ...(timeout === undefined ? {} : { nodeTimeout: /^\d+$/.test(timeout) ? Number(timeout) : timeout }),
      ...(version === undefined ? {} : { version: version as NonNullable<ClusterOptions['version']> }),
      ...(seed === undefined ? {} : { seed: numberOf('--seed', seed) }),
      ...(config === undefined ? {} : { config: directivesOf(config) }),
    },
    json: values.json,
    control: values.control === undefined ? null : numberOf('--control', values.control),
    exec: values.exec ?? null,
    background: values.background,
  };
}

/** With the one that was meant. */
function refuseUnknown(args: readonly string[]): void {
  const { tokens } = parseArgs({
    args: [...args],
    allowPositionals: true,
    strict: false,
    tokens: true,
    options: OPTIONS,
  });
  for (const token of tokens) {
    if (token.kind !== 'option' || Object.hasOwn(OPTIONS, token.name)) continue;
    const names = Object.keys(OPTIONS).map((name) => `--${name}`);
    throw new CommandLineError(
      `Unknown option '${token.rawName}'; start has ${names.join(', ')}${didYouMean(token.rawName, names)}`,
    );
  }
}

/** The port may be left out, which parseArgs does not know. @throws CommandLineError for a release that is left out. */
function withControlPort(args: readonly string[]): string[] {
  if (args.at(-1) === '--version')
    throw new CommandLineError(
      "--version takes the release that the nodes behave as, such as --version 7.0; redis-test-cluster --version prints this program's own",
    );
  return args.flatMap((arg, index) => {
    if (arg !== '--control' || /^\d+$/.test(args[index + 1] ?? '')) return [arg];
    return ['--control', '0'];
  });
}

function numberOf(what: string, text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  throw new CommandLineError(`${what} must be a number, as in: redis-test-cluster start 3 1; got '${text}'`);
}

/** A directive may come several times, and means then what as many lines of redis.conf mean. */
function directivesOf(settings: readonly string[]): Config {
  const directives = new Map<string, string[]>();
  for (const setting of settings) {
    const equals = setting.indexOf('=');
    if (equals <= 0)
      throw new CommandLineError(`--config takes name=value, such as maxmemory=100mb, got '${setting}'`);
    const name = setting.slice(0, equals).toLowerCase();
    directives.set(name, [...(directives.get(name) ?? []), setting.slice(equals + 1)]);
  }
  return Object.fromEntries([...directives].map(([name, values]) => [name, directiveOf(name, values)]));
}

function directiveOf(name: string, values: readonly string[]): Config[string] {
  const last = values.at(-1) as string;
  if (LINES.includes(name)) return values;
  if (!ADDED_UP.includes(name) || values.length === 1) return last;
  const counting = values.slice(values.findLastIndex((value) => /^(""|'')?$/.test(value.trim())) + 1);
  return counting.length === 0 ? '' : counting.flatMap((value) => value.trim().split(/\s+/));
}

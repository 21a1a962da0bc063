/** The arguments of `redis-test-cluster start`. */

import { basename } from 'node:path';
import * as v from 'valibot';
import type { TopologyKind } from '../api/capabilities.js';
import { checkValue } from '../api/check-value.js';
import { unacceptedHazardFilter } from '../api/hazard-report.js';
import { type FieldSchemas, flag, integer, list, optional, type Schema, text } from '../api/schema.js';
import { isInProcessOnly } from '../api/schema-walk.js';
import { sentinelAddressOptions, sentinelOptions, startOptions } from '../api/start-options.js';
import { parseTextValues } from '../api/text-value.js';
import { TOPOLOGIES } from '../api/topologies.js';
import type { AcceptedHazard } from '../api/types/hazards.js';
import { parseBooleanText } from '../base/environment.js';
import type { ClusterOptions } from '../kit/start/cluster-options.js';
import { layoutOfFile } from '../kit/start/layout/layout-file.js';
import { isList, readInput } from './call-arguments.js';
import { CommandLineError, UsageError } from './command-line-error.js';
import { flagOf, type ParsedArguments, quoteUnexpectedArgument, splitFlags } from './flags.js';
import { parseEnvFlag, type VariableTemplate } from './variables.js';

export interface StartArguments {
  readonly cluster: ClusterOptions;
  readonly topology: TopologyKind;
  readonly isUnaccepted: ReturnType<typeof unacceptedHazardFilter>;
  readonly json: boolean;
  /** The port of the HTTP API: 0 for a free one, null for no API. */
  readonly control: number | null;
  /** For the shell. */
  readonly exec: string | null;
  readonly background: boolean;
  /** The variables of `--env`: each name with its template. */
  readonly env: readonly VariableTemplate[];
}

/** Separates the arguments of one server or cluster from those of the next. */
const AND = '--and';

type Config = NonNullable<ClusterOptions['config']>;

/** Each value of these is a line of its own, as in redis.conf. */
const LINES = ['user', 'rename-command', 'sentinel'];
/** Several values of these add up; an empty one clears the earlier ones. */
const ADDED_UP = ['save', 'client-output-buffer-limit'];

export function startFlags(): FieldSchemas {
  return {
    ...Object.fromEntries(Object.entries(startOptions()).filter(([, schema]) => !isInProcessOnly(schema))),
    accept: optional(
      list(text()),
      'With --hazards: ignore these hazards, as kind or kind:COMMAND, separated by commas.',
    ),
    standalone: optional(flag(), 'Start a server without cluster mode, by default without replicas.'),
    sentinel: optional(flag(), 'Start a primary, by default with 2 replicas, and Sentinels that monitor it.'),
    ...sentinelOptions(),
    ...sentinelAddressOptions(),
    json: optional(flag(), 'Print one line of JSON: seeds, nodes, control.'),
    control: optional(
      v.union([integer(0, 65_535), v.literal(true)]),
      'Start an HTTP API and a web UI on localhost. A port may follow.',
    ),
    exec: optional(
      text(),
      'Run a shell command with REDIS_URL, REDIS_CLUSTER_NODES and REDIS_TEST_CLUSTER_CONTROL set, and exit with its exit code.',
    ),
    env: optional(
      text(),
      'With --exec: set the variable NAME to the URL, or NAME=template with {url}, {host}, {port}, {nodes}, {sentinels}, {control} or {caFile}. Repeatable.',
    ),
    and: optional(flag(), 'Start another server or cluster, with the arguments that follow.'),
    background: optional(flag(), 'Return once it is ready. Stop it with redis-test-cluster stop.'),
  };
}

/**
 * The arguments of each server or cluster. `--exec`, `--json` and `--background` apply to all, wherever they stand.
 * @throws CommandLineError, RedisTestClusterError INVALID_ARGUMENT
 */
export function parseDeployments(args: readonly string[]): [StartArguments, ...StartArguments[]] {
  const groups: string[][] = [[]];
  for (const arg of args) {
    if (arg === AND) groups.push([]);
    else groups.at(-1)?.push(arg);
  }
  if (groups.length > 1 && groups.some((group) => group.length === 0))
    throw new UsageError(`${AND} stands between two servers, as in: start --standalone ${AND} 3 1`);
  const all = groups.map(parseStartArguments);
  const shared = {
    exec: all.findLast(({ exec }) => exec !== null)?.exec ?? null,
    json: all.some(({ json }) => json),
    background: all.some(({ background }) => background),
  };
  if (shared.background && shared.exec !== null)
    throw new CommandLineError('--exec cannot be combined with --background');
  const names = all.flatMap(({ env }) => env.map(({ name }) => name));
  if (names.length > 0 && shared.exec === null) throw new CommandLineError('--env needs --exec');
  const repeated = names.find((name, index) => names.indexOf(name) !== index);
  if (repeated !== undefined) throw new CommandLineError(`--env sets ${repeated} twice`);
  return all.map((one) => ({ ...one, ...shared })) as [StartArguments, ...StartArguments[]];
}

/** The arguments of one server or cluster. @throws CommandLineError, RedisTestClusterError INVALID_ARGUMENT */
export function parseStartArguments(args: readonly string[]): StartArguments {
  const entries = startFlags();
  const { words, flags } = splitFlags('start', args, entries);
  const values = flagValues('start', entries, flags);
  const topology = topologyOf(values);
  for (const [index, { text: word }] of words.entries()) {
    const name = (TOPOLOGIES[topology].hasClusterMode ? ['masters', 'replicas'] : [])[index];
    const got = `got ${quoteUnexpectedArgument(word, args)}`;
    if (name === undefined)
      throw new UsageError(
        `start takes the number of masters and of replicas, as in: start 3 1, or start --standalone --replicas 1; ${got}`,
      );
    if (!/^\d+$/.test(word))
      throw new CommandLineError(
        `the number of ${name} must be a number, as in: redis-test-cluster start 3 1; ${got}`,
      );
    if (name in values)
      throw new CommandLineError(
        `the number of ${name} is given twice: ${word}, and --${name} ${values[name]}`,
      );
    values[name] = Number(word);
  }
  const {
    accept = [],
    standalone: _standalone,
    sentinel: _sentinel,
    json = false,
    control = null,
    exec = null,
    background = false,
    env = [],
    ...cluster
  } = values;
  if ('and' in values) throw new CommandLineError(`${AND} takes no value`);
  if ('accept' in values && values['hazards'] !== true)
    throw new CommandLineError('--accept needs --hazards');
  const isUnaccepted = unacceptedHazardFilter('--accept', (accept as string[]).map(parseAcceptedHazard));
  return {
    cluster,
    isUnaccepted,
    topology,
    json,
    control: control === true ? 0 : control,
    exec,
    background,
    env,
  } as StartArguments;
}

function topologyOf(values: Record<string, unknown>): TopologyKind {
  const isStandalone = values['standalone'] === true;
  if (values['sentinel'] === true) {
    if (isStandalone) throw new CommandLineError('--sentinel cannot be combined with --standalone');
    return 'sentinel';
  }
  const stray = Object.keys({ ...sentinelOptions(), ...sentinelAddressOptions() }).find(
    (name) => name in values,
  );
  if (stray !== undefined) throw new CommandLineError(`${flagOf(stray)} needs --sentinel`);
  return isStandalone ? 'standalone' : 'cluster';
}

export function flagValues(
  command: string,
  entries: FieldSchemas,
  flags: ParsedArguments['flags'],
): Record<string, unknown> {
  return Object.fromEntries(
    [...flags].map(([name, texts]) => [name, valueFrom(command, name, entries[name] as Schema, texts)]),
  );
}

function valueFrom(command: string, name: string, schema: Schema, texts: readonly string[]): unknown {
  if (name === 'config' || name === 'sentinelConfig') return directivesOf(flagOf(name), texts);
  if (name === 'env') return texts.map(parseEnvFlag);
  if (name === 'files') return Object.fromEntries(texts.map(fileOf));
  const last = texts.at(-1);
  if (name === 'layout') return layoutOfFile(command, 'the file of --layout', readInput(last ?? ''));
  if (name === 'modules') {
    // The Python client writes `yes` or `no`, and repeats the flag for a list.
    const switchOf = (text = ''): boolean | undefined => /^all$/i.test(text) || parseBooleanText(text);
    const isOn = switchOf(last);
    if (isOn !== undefined) return isOn;
    if (texts.length > 1)
      return valueFrom(command, name, schema, [texts.filter((text) => switchOf(text) === undefined).join()]);
  }
  // The last value wins, so that a script's defaults can be overridden.
  const value = parseTextValues(command, flagOf(name), schema, isList(schema) ? texts : texts.slice(-1));
  checkValue(command, schema, value, flagOf(name));
  return value;
}

export function parseAcceptedHazard(given: string): AcceptedHazard {
  const [kind, command] = given.split(':');
  return { kind, ...(command && { command }) } as AcceptedHazard;
}

/** `path` or `name=path` */
function fileOf(given: string): [name: string, content: Buffer] {
  const [, name = basename(given), path = given] = /^([^=]+)=(.+)$/.exec(given) ?? [];
  return [name, readInput(path)];
}

/** A repeated directive means the same as repeated lines in redis.conf. */
function directivesOf(flagName: string, settings: readonly string[]): Config {
  const directives = new Map<string, string[]>();
  for (const setting of settings) {
    const equals = setting.indexOf('=');
    if (!/^[^\s=]+=/.test(setting))
      throw new CommandLineError(
        `${flagName} takes name=value, such as maxmemory=100mb, got ${quoteUnexpectedArgument(setting, settings)}`,
      );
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

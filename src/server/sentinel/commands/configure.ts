/**
 * The subcommands that change a Sentinel's configuration. `args` begin after the subcommand's name, or for SET after
 * the primary's.
 */

import { keywordOf } from '../../commands/keywords.js';
import { allOf, inRedis, inValkey, perRelease, since, until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { asCString } from '../../resp/byte-string.js';
import { parseInteger, parseIntegerInRange } from '../../resp/integer.js';
import { ErrorReply, MapReply, OK, type Reply } from '../../resp/reply.js';
import { globMatches } from '../../structures/glob.js';
import { resolveHost } from '../address.js';
import { scriptRefusal, setGlobalSetting } from '../directives.js';
import type { MonitoredPrimary } from '../instances.js';
import { type Periods, parseYesNo } from '../settings.js';
import type { SentinelState } from '../state.js';

type Args = readonly ByteString[];

const takesSeveralParameters = since('7.2');
const refusesControlCharacters = since({ valkey: '9.1' });
const checksNames = since({ redis: '8.8' });
const configUsage = perRelease(
  '<param> [<param> <param> ...] / SET <param> <value> [<param> <value> ...]',
  [until('7.2'), '<option> / SET <option> <value>'],
  [
    allOf(inRedis, until({ redis: '7.4' })),
    '<param> [<param> <param> ...]/ SET <param> <value> [<param> <value> ...]',
  ],
);
const LOG_LEVELS = ['debug', 'verbose', 'notice', 'warning', 'nothing'] as const;
const CONTROL_CHARACTER = /[^ -~\x80-\xff]/;

const error = (text: string): ErrorReply => new ErrorReply(`ERR ${text}`);

export function saveAndReply(state: SentinelState): Reply {
  return state.save() ? OK : error('Failed to save config file. Check server logs.');
}

/** Since Valkey 9.1, rejects control characters in the arguments. `first` is the index of `args[0]` in the command. */
function checkCharacters(
  { node }: SentinelState,
  command: string,
  args: Args,
  first: number,
): ErrorReply | null {
  const index = refusesControlCharacters(node.version)
    ? args.findIndex((arg) => CONTROL_CHARACTER.test(arg))
    : -1;
  return index < 0
    ? null
    : error(
        `Invalid argument at index ${first + index} for SENTINEL ${command}: control characters are not allowed`,
      );
}

export function sentinelMonitor(state: SentinelState, args: Args): Reply {
  const [name = '', host = '', portText = '', quorumText = ''] = args;
  const refused = checkCharacters(state, 'MONITOR', args, 2);
  if (refused !== null) return refused;
  const quorum = parseInteger(quorumText);
  const port = parseInteger(portText);
  if (quorum === null) return error('Invalid quorum');
  if (port === null) return error('Invalid port');
  if (quorum > 0 && resolveHost(state, host) === null)
    return error('Invalid IP address or hostname specified');
  if (checksNames(state.node.version) && CONTROL_CHARACTER.test(name))
    return error('Master name must not contain control characters');
  const primary = state.monitor(name, state.addressOf(host, Number(port)), Number(quorum));
  if (typeof primary === 'string') return error(primary);
  const reply = saveAndReply(state);
  state.report('warning', '+monitor', primary, `quorum ${quorum}`);
  return reply;
}

/** SENTINEL SET. The options before an invalid one stay set. */
export function sentinelSet(state: SentinelState, primary: MonitoredPrimary, args: Args): Reply {
  const refused = checkCharacters(state, 'SET', args, 3);
  if (refused !== null) return refused;
  for (let index = 0; index < args.length; ) {
    const option = args[index]!;
    const name = keywordOf(option);
    const count = name === 'rename-command' ? 2 : 1;
    const values = args.slice(index + 1, index + 1 + count);
    const failure =
      values.length < count ? unknownOption('SET', option) : setOption(state, primary, option, values);
    if (failure !== null) {
      if (index > 0) state.save();
      return failure;
    }
    state.report(
      'warning',
      '+set',
      primary,
      `${option} ${name === 'auth-pass' ? '******' : values.join(' ')}`,
    );
    index += 1 + count;
  }
  return saveAndReply(state);
}

const NUMBER_OPTIONS = new Map([
  ['down-after-milliseconds', 'downAfterMs'],
  ['failover-timeout', 'failoverTimeoutMs'],
  ['parallel-syncs', 'parallelSyncs'],
  ['quorum', 'quorum'],
  ['master-reboot-down-after-period', 'rebootDownAfterMs'],
  ['primary-reboot-down-after-period', 'rebootDownAfterMs'],
] as const) as ReadonlyMap<
  string,
  'downAfterMs' | 'failoverTimeoutMs' | 'parallelSyncs' | 'quorum' | 'rebootDownAfterMs'
>;

function setOption(
  state: SentinelState,
  primary: MonitoredPrimary,
  option: ByteString,
  [value = '', newName = '']: Args,
): ErrorReply | null {
  const name = keywordOf(option);
  const field =
    name.startsWith('primary-') && !inValkey(state.node.version) ? undefined : NUMBER_OPTIONS.get(name);
  if (field !== undefined) {
    const number = Number(parseInteger(value) ?? -1);
    if (number < (field === 'rebootDownAfterMs' ? 0 : 1)) return invalidArgument('SET', option, value);
    primary[field] = number;
  } else if (name === 'auth-pass' || name === 'auth-user') {
    primary[name === 'auth-pass' ? 'authPassword' : 'authUser'] = value;
    for (const { link } of [primary, ...primary.replicas.values()]) link.close();
  } else if (name === 'rename-command') {
    if (value === '' || newName === '') return invalidArgument('SET', option, '');
    if (checksNames(state.node.version) && CONTROL_CHARACTER.test(value + newName))
      return error('rename-command arguments must not contain control characters');
    primary.renamedCommands.delete(value.toLowerCase());
    if (value.toLowerCase() !== newName.toLowerCase())
      primary.renamedCommands.set(value.toLowerCase(), [value, newName]);
  } else if (name === 'notification-script' || name === 'client-reconfig-script') {
    if (state.settings.denyScriptsReconfig)
      return error(
        'Reconfiguration of scripts path is denied for security reasons. Check the deny-scripts-reconfig configuration directive in your Sentinel configuration',
      );
    if (value !== '') return error(scriptRefusal(name));
  } else {
    return unknownOption('SET', option);
  }
  return null;
}

function unknownOption(command: string, option: ByteString): ErrorReply {
  return error(`Unknown option or number of arguments for SENTINEL ${command} '${option}'`);
}

function invalidArgument(command: string, option: ByteString, value: ByteString): ErrorReply {
  return error(`Invalid argument '${value}' for SENTINEL ${command} '${option}'`);
}

export function sentinelConfigCommand(state: SentinelState, [action = '', ...args]: Args): Reply {
  const { version } = state.node;
  const fits = (count: number): boolean =>
    takesSeveralParameters(version) ? args.length >= count : args.length === count;
  if (keywordOf(action) === 'set' && fits(2)) return setParameters(state, args);
  if (keywordOf(action) !== 'get' || !fits(1))
    return error(`Only SENTINEL CONFIG GET ${configUsage(version)} are supported.`);
  const parameters = [...parametersOf(state)];
  return MapReply.of(
    new Map(
      args.flatMap((pattern) => parameters.filter(([name]) => globMatches(asCString(pattern), name, true))),
    ),
  );
}

function parametersOf({ settings, node }: SentinelState): Map<string, string> {
  const parameters = new Map([
    ['resolve-hostnames', settings.resolveHostnames ? 'yes' : 'no'],
    ['announce-hostnames', settings.announceHostnames ? 'yes' : 'no'],
    ['announce-ip', settings.announceIp],
    ['announce-port', String(settings.announcePort)],
    ['sentinel-user', settings.user],
    ['sentinel-pass', settings.password],
  ]);
  return takesSeveralParameters(node.version)
    ? parameters.set('loglevel', node.config.values.loglevel)
    : parameters;
}

/** Sets all parameters or none. */
function setParameters(state: SentinelState, args: Args): Reply {
  const refused = checkCharacters(state, 'CONFIG SET', args, 3);
  if (refused !== null) return refused;
  const known = parametersOf(state);
  const changes = new Map<string, ByteString>();
  for (let index = 0; index < args.length; index += 2) {
    const [option = '', value] = args.slice(index, index + 2);
    const name = keywordOf(option);
    if (!known.has(name)) return error(`Invalid argument '${option}' to SENTINEL CONFIG SET`);
    if (changes.has(name)) return error(`Duplicate argument '${option}' to SENTINEL CONFIG SET`);
    if (value === undefined) return error(`Missing argument '${option}' value`);
    if (!isValid(name, value)) return error(`Invalid value '${value}' to SENTINEL CONFIG SET '${option}'`);
    if (name === 'announce-ip' && checksNames(state.node.version) && CONTROL_CHARACTER.test(value))
      return error("'announce-ip' must not contain control characters");
    changes.set(name, value);
  }
  state.node.config.changes++;
  for (const [name, value] of changes) {
    if (name === 'loglevel') state.node.config.assign('loglevel', logLevelOf(value)!);
    else setGlobalSetting(state, name, value);
  }
  if (changes.has('sentinel-user') || changes.has('sentinel-pass'))
    for (const { sentinels } of state.primaries.values())
      for (const { link } of sentinels.values()) link.close();
  return saveAndReply(state);
}

function logLevelOf(word: ByteString): (typeof LOG_LEVELS)[number] | undefined {
  return LOG_LEVELS.find((level) => level === keywordOf(word));
}

function isValid(name: string, value: ByteString): boolean {
  if (name.endsWith('-hostnames')) return parseYesNo(value) !== null;
  if (name === 'announce-port') return parseIntegerInRange(value, 0, 65_535) !== null;
  return name !== 'loglevel' || logLevelOf(value) !== undefined;
}

export function sentinelDebug({ periods, node }: SentinelState, args: Args): Reply {
  if (args.length === 0)
    return MapReply.of(
      Object.entries(periods).map(([name, ms]) => [name.toUpperCase(), String(ms)] as const),
    );
  for (let index = 0; index < args.length; index += 2) {
    const [option = '', value] = args.slice(index, index + 2);
    const name = keywordOf(option);
    if (!Object.hasOwn(periods, name) || value === undefined) return unknownOption('DEBUG', option);
    const ms = Number(parseInteger(value) ?? 0);
    if (ms <= 0) return invalidArgument('DEBUG', option, value);
    periods[name as keyof Periods] = ms;
    node.config.changes++;
  }
  return OK;
}

export function simulateFailure(state: SentinelState, args: Args): Reply {
  state.crashesAfterElection = false;
  state.crashesAfterPromotion = false;
  for (const word of args.map((arg) => keywordOf(arg))) {
    if (word === 'help') return ['crash-after-election', 'crash-after-promotion'];
    if (word === 'crash-after-election') state.crashesAfterElection = true;
    else if (word === 'crash-after-promotion') state.crashesAfterPromotion = true;
    else return error('Unknown failure simulation specified');
    const moment =
      word === 'crash-after-election'
        ? 'being successfully elected as failover leader'
        : 'promoting the selected replica to master';
    state.node.log('warning', `Failure simulation: this Sentinel will crash after ${moment}`);
  }
  return OK;
}

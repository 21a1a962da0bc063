/** Reads the `sentinel ...` lines of a configuration file. https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/ */
import type { ConfigLine } from '../config/config.js';
import { ConfigError } from '../config/config-error.js';
import { inValkey } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import type { MonitoredPrimary } from './instances.js';
import { leadingInteger, parseYesNo } from './settings.js';
import type { SentinelState } from './state.js';

const UNRECOGNIZED = 'Unrecognized sentinel configuration statement.';
const NOT_POSITIVE = 'negative or zero time parameter.';

/** Why a line is refused, or null if it is accepted. */
type Refusal = string | null;

/** The number of arguments of the directives that begin with the name of a monitored primary. */
const PRIMARY_DIRECTIVES: ReadonlyMap<string, number> = new Map([
  ...'down-after-milliseconds failover-timeout parallel-syncs notification-script client-reconfig-script auth-pass auth-user config-epoch leader-epoch master-reboot-down-after-period primary-reboot-down-after-period'
    .split(' ')
    .map((name) => [name, 2] as const),
  ['known-replica', 3],
  ['known-slave', 3],
  ['known-sentinel', 4],
  ['rename-command', 3],
]);

/**
 * Applies the lines. Wherever they stand, global settings apply first, then `monitor`, then the rest. @throws
 * ConfigError
 */
export function loadDirectives(state: SentinelState, lines: readonly ConfigLine[]): void {
  const nameOf = ({ args }: ConfigLine): string => args[0]?.toLowerCase() ?? '';
  const rank = (line: ConfigLine): number =>
    PRIMARY_DIRECTIVES.has(nameOf(line)) ? 2 : Number(nameOf(line) === 'monitor');
  for (const line of [...lines].sort((one, other) => rank(one) - rank(other))) {
    const refusal = load(state, nameOf(line), line.args.slice(1));
    if (refusal !== null) throw new ConfigError(refusal, line.number, line.text);
  }
}

function load(state: SentinelState, name: string, args: readonly ByteString[]): Refusal {
  const [first = '', ...rest] = args;
  if (name === 'monitor' && args.length === 4) {
    const address = state.addressOf(rest[0]!, leadingInteger(rest[1]));
    const primary = state.monitor(first, address, leadingInteger(rest[2]));
    return typeof primary === 'string' ? primary : null;
  }
  // Old files have known-sentinel lines without an ID, which are ignored.
  if (name === 'known-sentinel' && args.length === 3) return null;
  if (name.startsWith('primary-') && !inValkey(state.node.version)) return UNRECOGNIZED;
  if (PRIMARY_DIRECTIVES.get(name) !== args.length)
    return args.length === 1 ? loadGlobal(state, name, first) : UNRECOGNIZED;
  const primary = state.primaries.get(first);
  if (primary === undefined) return 'No such master with specified name.';
  return name.startsWith('known-') ? loadKnown(state, primary, rest) : loadOption(state, primary, name, rest);
}

function loadGlobal(state: SentinelState, name: string, value: ByteString): Refusal {
  if (name === 'myid') {
    state.myId = value;
    return value.length === 40 ? null : 'Malformed Sentinel id in myid option.';
  }
  if (name === 'current-epoch') {
    state.currentEpoch = Math.max(state.currentEpoch, leadingInteger(value));
    return null;
  }
  return setGlobalSetting(state, name, value);
}

const SWITCHES = {
  'resolve-hostnames': 'resolveHostnames',
  'announce-hostnames': 'announceHostnames',
  'deny-scripts-reconfig': 'denyScriptsReconfig',
} as const;

/** Applies a global setting, from the file or from SENTINEL CONFIG SET. */
export function setGlobalSetting({ settings }: SentinelState, name: string, value: ByteString): Refusal {
  if (Object.hasOwn(SWITCHES, name)) {
    const isOn = parseYesNo(value);
    if (isOn === null)
      return `Please specify yes or no for the ${name} option${name.startsWith('deny') ? 's' : ''}.`;
    settings[SWITCHES[name as keyof typeof SWITCHES]] = isOn;
  } else if (name === 'announce-ip') settings.announceIp = value;
  else if (name === 'announce-port') settings.announcePort = leadingInteger(value);
  else if (name === 'sentinel-user') settings.user = value;
  else if (name === 'sentinel-pass') settings.password = value;
  else return UNRECOGNIZED;
  return null;
}

function loadKnown(
  state: SentinelState,
  primary: MonitoredPrimary,
  [host = '', port, id]: readonly ByteString[],
): Refusal {
  const address = state.addressOf(host, leadingInteger(port));
  if (address.problem !== null) return address.problem;
  if (id === undefined)
    return primary.addReplica(address, state.nowMs) === null
      ? 'Duplicate hostname and port for replica.'
      : null;
  if (primary.sentinels.has(id)) return 'Duplicate runid for sentinel.';
  state.addSentinel(primary, id, address);
  return null;
}

function loadOption(
  state: SentinelState,
  primary: MonitoredPrimary,
  name: string,
  [value = '', newName = '']: readonly ByteString[],
): Refusal {
  const number = leadingInteger(value);
  switch (name) {
    case 'down-after-milliseconds':
      primary.downAfterMs = number;
      return number > 0 ? null : NOT_POSITIVE;
    case 'failover-timeout':
      primary.failoverTimeoutMs = number;
      return number > 0 ? null : NOT_POSITIVE;
    case 'parallel-syncs':
      primary.parallelSyncs = number;
      return null;
    case 'auth-pass':
      primary.authPassword = value;
      return null;
    case 'auth-user':
      primary.authUser = value;
      return null;
    case 'config-epoch':
      primary.configEpoch = number;
      state.currentEpoch = Math.max(state.currentEpoch, number);
      return null;
    case 'leader-epoch':
      primary.leaderEpoch = number;
      return null;
    case 'rename-command':
      if (primary.renamedCommands.has(value.toLowerCase()))
        return 'Same command renamed multiple times with rename-command.';
      primary.renamedCommands.set(value.toLowerCase(), [value, newName]);
      return null;
    case 'master-reboot-down-after-period':
    case 'primary-reboot-down-after-period':
      primary.rebootDownAfterMs = number;
      return number >= 0 ? null : 'negative time parameter.';
    default:
      return scriptRefusal(name);
  }
}

/** Redis's error for a script that it cannot run, with the reason. */
export function scriptRefusal(option: string): string {
  const kind = option === 'notification-script' ? 'Notification' : 'Client reconfiguration';
  return `${kind} script seems non existing or non executable: built-in Sentinels run no scripts. Subscribe to their events instead, or use a real server.`;
}

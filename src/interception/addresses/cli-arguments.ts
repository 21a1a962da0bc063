/** Finds the address in the arguments of redis-cli or redis-benchmark, and replaces it. */
import { type Address, canonicalHost, unixSocketAddress } from '../../kit/routing-rules/hosts.js';
import {
  type AddressMapper,
  parseIoredisAddress,
  REDIS_PORT,
  withHostsAndPortsReplaced,
  withUrlsReplaced,
} from './urls.js';

/** Matches the options of redis-cli that take a value, in Redis up to 8 and in Valkey. */
const WITH_VALUE =
  /^(-[hpsuanridDXt]|--(user|pass|name|rdb|functions-rdb|pipe-timeout|pattern|quoted-pattern|count|cursor|top|eval|lru-test|intrinsic-latency|(memkeys|keystats)-samples|show-pushes|sni|cacert|cacertdir|cert|key|tls-ciphers|tls-ciphersuites|vset-recall(-\w+)?))$/;
const WITH_VALUE_IN_BENCHMARK =
  /^(-[hpsuacndkrPt]|--(user|dbnum|threads|precision|seed|rps|rfr|warmup|duration|num-functions|num-keys-in-fcall|sni|cacert|cacertdir|cert|key|tls-ciphers|tls-ciphersuites))$/;
const WITHOUT_SERVER = /^(-v|--version|--help|--intrinsic-latency)$/;

/** An argument of the rewritten command line: the index of an original argument, or a new string. */
export type RewrittenArgument = number | string;

export function withCliAddressReplaced(
  args: readonly string[],
  replace: AddressMapper,
  program = 'redis-cli',
): RewrittenArgument[] {
  const isBenchmark = program.endsWith('-benchmark');
  const options = optionsIn(args, isBenchmark ? WITH_VALUE_IN_BENCHMARK : WITH_VALUE);
  const unchanged = args.map((_, index) => index);
  const names = options.map(({ name }) => name);
  if (names.some((name) => WITHOUT_SERVER.test(name)) || args.join() === '-h') return unchanged;
  // With --cluster, redis-cli takes the addresses of the nodes as positional arguments.
  if (!isBenchmark && names.includes('--cluster'))
    return args.map((word, index) => {
      const replaced = withHostsAndPortsReplaced(word, replace);
      return replaced === word ? index : replaced;
    });
  const real = replace(addressIn(options));
  if (real === undefined) return unchanged;
  const isSecure = options.some(({ name, value }) => name === '--tls' || /^(rediss|valkeys):/.test(value));
  const kept = options.flatMap(({ name, value, words }): readonly RewrittenArgument[] => {
    if (name === '-u') return [name, withUrlsReplaced(value, () => real)];
    return /^(-[hps]|--tls)$/.test(name) ? [] : words;
  });
  return [
    ...kept,
    ...['-h', real.host, '-p', String(real.port)],
    ...(real.isSecure && isSecure ? ['--tls', '--insecure'] : []),
    ...unchanged.slice(options.flatMap(({ words }) => words).length),
  ];
}

interface Option {
  readonly name: string;
  readonly value: string;
  readonly words: readonly number[];
}

/** Parses the command-line options that precede the Redis command. */
function optionsIn(args: readonly string[], withValue: RegExp): Option[] {
  const options: Option[] = [];
  for (let index = 0; args[index]?.startsWith('-'); index++) {
    const name = args[index] as string;
    const value = withValue.test(name) ? args[index + 1] : undefined;
    options.push({ name, value: value ?? '', words: value === undefined ? [index] : [index, ++index] });
  }
  return options;
}

/**
 * Returns the address that redis-cli connects to. Later options win, and a Unix socket (-s) overrides all.
 */
function addressIn(options: readonly Option[]): Address {
  let address = { host: 'localhost', port: REDIS_PORT };
  for (const { name, value } of options)
    if (name === '-h') address = { ...address, host: canonicalHost(value) };
    else if (name === '-p') address = { ...address, port: Number.parseInt(value, 10) };
    else if (name === '-u') address = parseIoredisAddress(value) ?? address;
  const socket = options.findLast(({ name }) => name === '-s');
  return socket === undefined ? address : unixSocketAddress(socket.value);
}

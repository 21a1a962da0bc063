/** `redis-test-cluster <method>`: one call to a running cluster. */

import type { TopologyKind } from '../api/capabilities.js';
import { ENDPOINT_NAMES, endpointOf, type MethodEndpoint } from '../api/endpoints.js';
import { TOPOLOGIES, TOPOLOGY_KINDS } from '../api/topologies.js';
import { describeValue, didYouMean } from '../base/arguments.js';
import { cliOnlyFlags, paramsFromArguments, readInput } from './call-arguments.js';
import { UsageError } from './command-line-error.js';
import { controlUrlOf, post } from './control-client.js';
import { camelCase, splitFlags } from './flags.js';
import { helpOf, methodList } from './usage.js';

export async function callMethod(command: string, args: readonly string[]): Promise<void> {
  if (command === 'methods') return print(methodList());
  const name = camelCase(command);
  const cluster = endpointOf(name);
  if (cluster === undefined) {
    const meant = didYouMean(command, ['start', 'server', 'help', 'methods', ...ENDPOINT_NAMES]);
    throw new UsageError(
      `there is no ${describeValue(command)} subcommand; see redis-test-cluster --help${meant}`,
    );
  }
  const others = TOPOLOGY_KINDS.map((kind) => ({
    kind,
    endpoint: endpointOf(name, kind) as MethodEndpoint,
  })).filter(({ endpoint }) => endpoint.method !== cluster.method);
  if (args[0] === '-h' || args.find((arg) => arg === '--help' || arg === '--') === '--help') {
    const variants = others.map(
      ({ kind, endpoint }) => `On ${TOPOLOGIES[kind].label}:\n${helpOf(name, endpoint)}`,
    );
    return print([helpOf(name, cluster), ...variants].join('\n\n'));
  }

  const split = (...endpoints: MethodEndpoint[]) =>
    splitFlags(
      name,
      args,
      Object.assign({}, ...endpoints.map(({ entries }) => entries), cliOnlyFlags(cluster)),
    );
  const { flags } = split(cluster, ...others.map(({ endpoint }) => endpoint));
  const isOn = (flag: string): boolean => flags.get(flag)?.at(-1) === 'true';
  const address = controlUrlOf(flags.get('at')?.at(-1));
  const endpoint =
    others.length > 0 ? (endpointOf(name, await topologyAt(address)) as MethodEndpoint) : cluster;
  const params = paramsFromArguments(name, endpoint, split(endpoint));
  if (isOn('stdin'))
    params['args'] = [params['args'] ?? [], { $bytes: readInput('-').toString('base64') }].flat();
  const result = await post(address, name, params);
  if (isOn('json')) print(JSON.stringify(result));
  else if (isOn('raw') && typeof result === 'string') process.stdout.write(Buffer.from(result, 'base64'));
  else if (result !== null) print(typeof result === 'string' ? result : JSON.stringify(result, null, 2));
}

async function topologyAt(address: URL): Promise<TopologyKind> {
  return ((await post(address, 'info', {})) as { topology: TopologyKind }).topology;
}

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}

/** Help texts, derived from the declarations. */
import { describeExpected } from '../api/check-value.js';
import { ENDPOINT_NAMES, endpointOf, type MethodEndpoint } from '../api/endpoints.js';
import { type FieldSchemas, metadataOf, type Schema, type ValueKind } from '../api/schema.js';
import { alternativesOf, enumValuesOf, isInProcessOnly, isOptional } from '../api/schema-walk.js';
import { cliOnlyFlags, usageOf } from './call-arguments.js';
import { flagWithValue, isSwitch } from './flags.js';
import { startFlags } from './start-arguments.js';

const LABEL_WIDTH = 24;
const NODE = "a node's port, host:port or id";
/** Where a value is typed differently on the command line than in JavaScript. */
const AS_TYPED: Partial<Record<ValueKind, string>> = {
  node: NODE,
  reporter: NODE,
  duration: 'a duration such as 250ms, 15s or 1h30m',
  time: 'Unix milliseconds or an ISO date',
  key: 'a string',
  pattern: 'a string',
  argument: 'a string',
  weights: 'JSON such as {"7000": 2}',
  data: 'JSON such as {"visits": 5, "cart": ["book"]}',
  snapshot: 'a file with the output of snapshot, or - for standard input',
};

export function usage(): string {
  return `Usage:
  redis-test-cluster run -- <command>            Run any suite on built-in nodes, and skip its idle time. See run --help.
  redis-test-cluster start [masters] [replicas]  Start a cluster. Ctrl-C stops it.
  redis-test-cluster start --standalone          Start a server without cluster mode.
  redis-test-cluster start --sentinel            Start a primary, replicas and Sentinels.
  redis-test-cluster start ... --and ...         Start several, each with its own arguments.
  redis-test-cluster <method> [arguments]        Control one that was started with --control: advance 15s,
                                                 kill 7001, failover 7000, command 7000 GET key, stop, ...
  redis-test-cluster methods                     List the methods. <method> --help describes one.
  redis-test-cluster drill --url <request> -- <command>
                                                 Show whether an application survives outages. See drill --help.
  redis-test-cluster explore --exec <command>    Run a test under every fault. See explore --help.
  redis-test-cluster server [redis.conf | -] [--directive value ...]
                                                 Run one node with the arguments of redis-server.
                                                 REDIS_TEST_CLUSTER_VERSION selects the release.
  redis-test-cluster --version                   Print the version of this program.

The manual begins at node_modules/redis-test-cluster/README.md. Its pages are in docs/ beside that file.

Options of start:
${flagTable(startFlags(), false)}

Options of every method:
${flagTable(cliOnlyFlags(), false)}
  --help                   Describe the method and its options.
`;
}

export function methodList(): string {
  // The subcommand drill starts its own nodes.
  const names = ENDPOINT_NAMES.filter((name) => name !== 'drill');
  const lines = names.toSorted().map((name) => `  ${name.padEnd(18)} ${endpointOf(name)?.summary}`);
  return `Methods of a running cluster (redis-test-cluster <method> --help describes one):\n${lines.join('\n')}`;
}

export function helpOf(command: string, endpoint: MethodEndpoint): string {
  const options = [flagTable(endpoint.entries, true), flagTable(cliOnlyFlags(endpoint), false)]
    .filter(Boolean)
    .join('\n');
  return `${usageOf(command, endpoint)}\n\n${endpoint.summary}\n\n${options}`;
}

export function flagTable(entries: FieldSchemas, showsTypes: boolean): string {
  const rows = Object.entries(entries).map(([name, schema]) => {
    const hasChoices = enumValuesOf(schema).length > 0 || name === 'version';
    const values = (showsTypes || hasChoices) && !isSwitch(schema) ? `Takes ${valuesOf(schema)}.` : '';
    const lines = `${metadataOf(schema).about ?? ''} ${values}`.match(/\S.{0,76}(?= |$)/g) ?? [];
    const label = isOptional(schema) ? flagWithValue(name, schema) : `<${name}>`;
    const newLine = `\n${' '.repeat(LABEL_WIDTH + 3)}`;
    const start = label.length > LABEL_WIDTH ? label + newLine : label.padEnd(LABEL_WIDTH + 1);
    return `  ${start}${lines.join(newLine)}`.trimEnd();
  });
  return rows.join('\n');
}

function valuesOf(schema: Schema): string {
  const forms = alternativesOf(schema).filter((form) => !isInProcessOnly(form));
  const objects = forms.filter(({ type }) => type === 'strict_object');
  const others = forms
    .filter((form) => !objects.includes(form))
    .map((form) => {
      if (form.item !== undefined && describeExpected(form).startsWith('a pair'))
        return `two values separated by a comma${forms.includes(form.item) ? '' : `, each ${valuesOf(form.item)}`}`;
      if (form.item?.type === 'unknown') return 'the items of an array';
      if (form.item !== undefined)
        return forms.includes(form.item)
          ? 'several, separated by commas'
          : `several values, each ${valuesOf(form.item)}`;
      return AS_TYPED[metadataOf(form).kind as ValueKind] ?? describeExpected(form);
    });
  return [
    ...others,
    ...(objects.length > 0 ? [`JSON: ${objects.map(describeExpected).join(', ')}`] : []),
  ].join(', or ');
}

/** Checks and merges the options of the setup entry. A project that has none does not load this. */
import * as v from 'valibot';
import { checkFields } from '../api/check-value.js';
import { fileTimeOptions, virtualTimeOption } from '../api/file-time-options.js';
import {
  flag,
  flagOrLatest,
  integer,
  list,
  nonEmpty,
  oneOf,
  optional,
  text,
  withMetadata,
} from '../api/schema.js';
import { throwInvalidArgument } from '../base/arguments.js';
import { addressListOption } from '../test-lifecycle/address-option.js';

const MAX_SERVERS = 100;
const DEPLOYMENTS = ['server', 'servers', 'cluster', 'sentinel'] as const;

function setupOptions() {
  const addresses = addressListOption();
  // At the top level, a seed would be taken for that of the nodes.
  const { seed: _, ...timeOptions } = fileTimeOptions();
  // The start functions check the rest.
  const started = withMetadata(
    v.pipe(
      v.custom((given) => !Array.isArray(given)),
      v.looseObject({}),
    ),
    {
      expects: 'an object with start options, such as {}',
    },
  );
  return {
    own: { addresses, replicaAddresses: addresses },
    all: {
      server: optional(started),
      servers: optional(v.union([integer(1, MAX_SERVERS), nonEmpty(started)])),
      cluster: optional(started),
      sentinel: optional(started),
      addresses,
      unreachable: addresses,
      passThrough: addresses,
      allowPrograms: optional(list(text())),
      betweenTests: optional(oneOf('repair', 'flush', 'reset', 'nothing', 'rollback')),
      rewind: optional(flag()),
      strict: optional(flagOrLatest()),
      virtualTime: optional(virtualTimeOption()),
      // `run --explore` checks the rest.
      explore: optional(v.looseObject({})),
      ...timeOptions,
    },
  };
}

/** @param sources each with its name. @throws RedisTestClusterError INVALID_ARGUMENT */
export function mergeOptions(sources: readonly [string, unknown][]): object {
  const { all, own } = setupOptions();
  const options: Record<string, unknown> = {};
  let rewindSource = '';
  for (const [source, value = {}] of sources) {
    checkFields(source, all, value);
    const fields = Object.entries(flattened(value as object)).filter(([, field]) => field !== undefined);
    const deployments = fields.filter(([name]) => DEPLOYMENTS.some((one) => one === name));
    for (const [name, started] of deployments)
      for (const { addresses, replicaAddresses } of [started].flat() as Record<string, unknown>[])
        checkFields(`${source} ${name}`, own, { addresses, replicaAddresses });
    if (deployments.length > 0) for (const name of DEPLOYMENTS) delete options[name];
    Object.assign(options, Object.fromEntries(fields));
    if (fields.some(([name]) => name === 'rewind')) rewindSource = source;
  }
  if (options['rewind'] === true) checkRewind(rewindSource, options);
  return options;
}

/** Moves the fields of `virtualTime: { ... }` to the top level, where they can be written too. */
function flattened(options: { readonly virtualTime?: unknown }): object {
  const { virtualTime } = options;
  return typeof virtualTime === 'object' ? { ...options, ...virtualTime, virtualTime: true } : options;
}

function checkRewind(source: string, options: Record<string, unknown>): void {
  const { betweenTests = 'repair' } = options;
  if (betweenTests !== 'reset' && betweenTests !== 'rollback')
    throwInvalidArgument(
      source,
      `rewind sets the date back at each reset, but betweenTests: '${betweenTests}' does not reset the nodes. Set betweenTests to 'reset' or 'rollback'`,
    );
  const named = DEPLOYMENTS.filter((name) => name in options);
  for (const name of named.length > 0 ? named : ['server'])
    if ([options[name]].flat().some((one) => Object(one).startTime === undefined))
      throwInvalidArgument(
        source,
        `rewind sets the date back to startTime, which is missing in ${name}. Give each deployment a startTime in Unix milliseconds, as in {"startTime":1893499200000}, or as an ISO 8601 time such as "2030-01-01T12:00:00Z"`,
      );
}

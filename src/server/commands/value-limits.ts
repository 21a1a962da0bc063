/** The directives that decide how a node encodes values, for commands and for loading RDB files and dumps. */

import type { Config } from '../config/config.js';
import type { HashLimits } from '../keyspace/values/hash-value.js';
import type { ListLimits } from '../keyspace/values/list-value.js';
import type { SetLimits } from '../keyspace/values/set-value.js';
import type { SortedSetLimits } from '../keyspace/values/sorted-set-value.js';
import type { ValueLimits } from '../rdb/value-codec.js';
import type { RedisVersion } from '../releases/releases.js';
import { inValkey, perRelease, since, until } from '../releases/since.js';
import { type KnownModule, moduleTypeIn } from './known-module.js';

const knowsSmallThresholds = since({ redis: '7.4.0', valkey: '8.0.0' });
const hasZiplists = until('7.0');
const hasArrays = since({ redis: '8.8.0' });
const GB = 2 ** 30;

/** The parts of a node that decide how values are encoded. */
interface LimitedNode {
  readonly config: Config;
  readonly version: RedisVersion;
  readonly commands?: { readonly modules: readonly KnownModule[] };
  readonly debugSwitches?: {
    /** DEBUG QUICKLIST-PACKED-THRESHOLD; 0 for the default. */
    readonly packedThreshold: number;
  };
}

/** Since 7.2, lists and sets can be listpacks, as hashes and sorted sets already could. */
const knowsListpacks = since('7.2');

export function valueLimitsOf(node: LimitedNode): ValueLimits {
  const { config, version } = node;
  const { values } = config;
  // The limits can outlive the node, so they must not refer to it.
  const modules = node.commands?.modules ?? [];
  return {
    hash: hashLimitsOf(config, version),
    zset: sortedSetLimitsOf(config, version),
    set: setLimitsOf(config, version),
    list: listLimitsOf(node),
    moduleTypeOf: (name) => moduleTypeIn(modules, name),
    arraySliceSize: hasArrays(version) ? values['array-slice-size'] : undefined,
  };
}

export function listLimitsOf({ config: { values }, version, debugSwitches }: LimitedNode): ListLimits {
  const hasSmallThresholds = knowsSmallThresholds(version);
  return {
    maxListpackSize: values['list-max-listpack-size'],
    compressDepth: values['list-compress-depth'],
    hasListpacks: knowsListpacks(version),
    packedThreshold: debugSwitches?.packedThreshold || (hasSmallThresholds ? 0 : GB),
    mergesAfterSet: hasSmallThresholds,
  };
}

const expiringEncodingOf = perRelease<'listpackex' | 'hashtable'>('listpackex', [inValkey, 'hashtable']);

export function hashLimitsOf({ values }: Config, version: RedisVersion): HashLimits {
  return {
    maxListpackEntries: values['hash-max-listpack-entries'],
    maxListpackValue: values['hash-max-listpack-value'],
    expiringEncoding: expiringEncodingOf(version),
  };
}

export function sortedSetLimitsOf({ values }: Config, version: RedisVersion): SortedSetLimits {
  return {
    maxListpackEntries: values['zset-max-listpack-entries'],
    maxListpackValue: values['zset-max-listpack-value'],
    keepsNegativeZero: hasZiplists(version),
  };
}

export function setLimitsOf({ values }: Config, version: RedisVersion): SetLimits {
  const hasListpacks = knowsListpacks(version);
  return {
    maxIntsetEntries: values['set-max-intset-entries'],
    maxListpackEntries: hasListpacks ? values['set-max-listpack-entries'] : 0,
    maxListpackValue: values['set-max-listpack-value'],
    hasListpacks,
  };
}

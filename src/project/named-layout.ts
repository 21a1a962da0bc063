/** Reads the file that the option `layout` names in a package.json, which cannot call readFileSync() itself. */

import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { describeValue, throwInvalidArgument } from '../base/arguments.js';
import type { ClusterOptions } from '../index.js';
import { layoutOfFile } from '../kit/start/layout/layout-file.js';
import { strerror } from '../server/io/strerror.js';

/** The text of CLUSTER NODES has a line break, or at least a node id before further fields. */
const TABLE = /[\r\n]|[\da-f]{40}\s/;

/**
 * @param source names the options in an error.
 * @param folder that of the package.json.
 * @returns the options with the file's content in place of its name. Any other `layout` stays.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function withLayoutFromFile<Options extends ClusterOptions>(
  source: string,
  folder: string,
  cluster: Options,
): Options {
  const { layout } = cluster;
  if (typeof layout !== 'string' || layout === '' || TABLE.test(layout)) return cluster;
  let bytes: Buffer;
  try {
    bytes = readFileSync(resolve(folder, layout));
  } catch (error) {
    return throwInvalidArgument(
      source,
      `cannot read the file ${describeValue(layout)} of layout: ${strerror(error)}. Give its path relative to that package.json, or the text that "redis-cli cluster nodes" prints.`,
    );
  }
  return { ...cluster, layout: layoutOfFile(source, `the file ${describeValue(layout)} of layout`, bytes) };
}

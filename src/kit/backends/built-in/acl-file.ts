/** Copies an ACL file from the user's disk, which a built-in node cannot read itself. */

import { readFileSync } from 'node:fs';
import { isAbsolute, posix } from 'node:path';
import { describeValue, throwInvalidArgument } from '../../../base/arguments.js';
import { strerror } from '../../../server/io/strerror.js';
import { type BackendOptions, configuredDirective } from '../backend.js';

/**
 * Returns the option `files`, with the file that `aclfile` names by an absolute path, unless an entry has that path.
 * @throws RedisTestClusterError INVALID_ARGUMENT if the file exists, but cannot be read.
 */
export function filesWithAclFile({
  config,
  files,
}: Pick<BackendOptions, 'config' | 'files'>): BackendOptions['files'] {
  const path = configuredDirective(config, 'aclfile');
  // The playground runs this in a browser, which has no node:path.
  if (path === '') return files;
  const onNode = (name: string): string => posix.resolve('/data', configuredDirective(config, 'dir'), name);
  if (!isAbsolute(path) || Object.keys(files).some((name) => onNode(name) === onNode(path))) return files;
  try {
    return { ...files, [path]: readFileSync(path) };
  } catch (error) {
    // The node reports a missing file, in Redis's words.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return files;
    return throwInvalidArgument(
      'config',
      `cannot read the aclfile ${describeValue(path)}: ${strerror(error)}. Name a readable file, or pass its text in the option files.`,
    );
  }
}

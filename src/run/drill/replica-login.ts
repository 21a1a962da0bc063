/** Lets the replica that a drill adds log in, although the project's configuration was written for a single node. */

import { basename } from 'node:path';
import { configuredDirective } from '../../kit/backends/backend.js';
import { filesWithAclFile } from '../../kit/backends/built-in/acl-file.js';
import type { ClusterOptions } from '../../kit/start/cluster-options.js';

type Settings = Pick<ClusterOptions, 'config' | 'files'>;

const USER = 'drill-replica';
/** The user can only replicate. */
const RULES = `${USER} on >${USER} +psync +replconf +ping`;

/** Returns the options to replace. The option `password` needs none, because it sets `masterauth` too. */
export function replicaLoginFor(options: Settings): Settings {
  const { config: given = {} } = options;
  const directive = (name: string): string => configuredDirective(given, name);
  if (directive('masteruser') !== '' || directive('primaryuser') !== '') return {};
  const without = (names: RegExp) =>
    Object.fromEntries(Object.entries(given).filter(([name]) => !names.test(name)));
  const config = without(/^(master|primary)auth$/i);
  // ACL rules may turn the default user off, or give it a password that is known only by its hash.
  const asUser = { masteruser: USER, masterauth: USER };
  const aclFile = directive('aclfile');
  if (aclFile !== '') {
    const bytes = Object.entries(options.files ?? {}).map(([name, content]) => [name, Buffer.from(content)]);
    const files = filesWithAclFile({ config, files: Object.fromEntries(bytes) });
    const [name, users] = Object.entries(files).find(([one]) => basename(one) === basename(aclFile)) ?? [];
    if (name === undefined || users === undefined) return {};
    return {
      config: { ...config, ...asUser },
      files: { ...files, [name]: Buffer.concat([users, Buffer.from(`\nuser ${RULES}\n`)]) },
    };
  }
  const users = Object.entries(given).flatMap(([name, lines]) =>
    /^user$/i.test(name) ? [lines].flat().map(String) : [],
  );
  if (users.length > 0)
    return { config: { ...without(/^((master|primary)auth|user)$/i), ...asUser, user: [...users, RULES] } };
  return directive('requirepass') === ''
    ? {}
    : { config: { ...config, masterauth: directive('requirepass') } };
}

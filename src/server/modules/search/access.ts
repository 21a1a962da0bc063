/** The ACL check for an index: the user needs read access to its key prefixes. */
import type { CommandContext } from '../../commands/context.js';
import type { ByteString } from '../../resp/byte-string.js';
import { globMatches } from '../../structures/glob.js';
import { throwSearchError } from './errors.js';
import { Indexes } from './indexing/indexes.js';

/** Throws unless the user may read the index's prefixes. A missing index passes. */
export function checkAccess({ node, session: { user } }: CommandContext, name: ByteString): void {
  if (user === null || user.isUnrestricted) return;
  const mayRead = (prefix: ByteString): boolean =>
    user.allSelectors.some(
      ({ allKeys, keyPatterns }) =>
        allKeys ||
        keyPatterns.some(
          ({ pattern, read }) => read && pattern.endsWith('*') && globMatches(pattern, prefix),
        ),
    );
  if (Indexes.of(node).find(name)?.schema.prefixes.every(mayRead) === false)
    throwSearchError('NOPERM User does not have the required permissions to query the index');
}

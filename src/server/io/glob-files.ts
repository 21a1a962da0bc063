/** Expands the pattern of an `include` directive. */
import { readdirSync } from 'node:fs';
import { join, parse, sep } from 'node:path';
import { globMatches } from '../structures/glob.js';

/** The files that fit a pattern, in the order of glob(3). */
export function globFiles(pattern: string): string[] {
  const { root } = parse(pattern);
  const parts = pattern.slice(root.length).replaceAll(sep, '/').split('/');
  let found = [root || '.'];
  for (const part of parts.filter((name) => name !== '')) {
    found = found.flatMap((directory) => {
      if (!/[*?[]/.test(part)) return [join(directory, part)];
      return fileNamesIn(directory)
        .filter((name) => globMatches(part, name) && (part.startsWith('.') || !name.startsWith('.')))
        .sort()
        .map((name) => join(directory, name));
    });
  }
  return found;
}

export function fileNamesIn(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

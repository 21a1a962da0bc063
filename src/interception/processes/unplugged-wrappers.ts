/** Under Yarn's Plug'n'Play the wrappers of redis-cli lie in an archive, which no shell can read. They are copied to where Yarn unpacks such files. */

import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { threadId } from 'node:worker_threads';
import { warnOnce } from '../../runtime/warn-once.js';
import { relocatedWrapper } from '../../shell/wrapper-scripts.js';

/**
 * Copies a wrapper script to .yarn/unplugged.
 * @param entries the folder of the package's entry points.
 * @returns the folder of the copy, or undefined after a warning.
 */
export function copyWrapperOutOfArchive(entries: string, name: string): string | undefined {
  try {
    const project = dirname(createRequire(`${entries}/`).resolve('pnpapi'));
    const folder = join(project, '.yarn/unplugged/redis-test-cluster/wrappers', name);
    const file = join(folder, name);
    const script = relocatedWrapper(readFileSync(join(entries, 'wrappers', name, name), 'utf8'), entries);
    if (existsSync(file) && readFileSync(file, 'utf8') === script) return folder;
    mkdirSync(folder, { recursive: true });
    // The script is replaced by an atomic rename, because another worker may be running it.
    const draft = `${file}.${process.pid}.${threadId}`;
    writeFileSync(draft, script, { mode: 0o755 });
    renameSync(draft, file);
    return folder;
  } catch (error) {
    warnOnce(
      `The wrapper of ${name} could not be written to .yarn/unplugged (${Object(error).code}), so that program is not redirected. Make that folder writable.`,
      'unplugged wrappers',
    );
    return undefined;
  }
}

/**
 * Checks that the server on a port is the one that we started, and not an unrelated server that has taken the
 * port. The check sends only read-only commands.
 */
import { join } from 'node:path';
import { type CommandConnection, infoField } from './server-commands.js';
import type { ServerDisk } from './server-disk.js';
import { CONFIG_FILE, PID_FILE } from './server-runner.js';

/**
 * Whether the server that replies is the one that we started. The path of its configuration file, its pid or
 * our ACL user must match. One match is enough: a wrapper script can move the configuration or pid file, and
 * a server with `--aclfile` lacks our user.
 * @param controlUser the ACL user that this package has added, whose password is random.
 */
export async function isOwnServer(
  control: CommandConnection,
  disk: ServerDisk,
  controlUser: string | undefined,
): Promise<boolean> {
  const info = await control.run('INFO', 'server');
  if (infoField(info, 'config_file') === join(disk.path, CONFIG_FILE)) return true;
  if (infoField(info, 'process_id') === pidOf(disk)) return true;
  return controlUser !== undefined && (await control.run('ACL', 'WHOAMI')) === controlUser;
}

/** What the server that we started has written to its pid file; null if nothing yet. */
export function pidOf(disk: ServerDisk): string | null {
  try {
    return disk.load(PID_FILE).toString().trim() || null;
  } catch {
    return null;
  }
}

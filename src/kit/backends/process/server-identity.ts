/** Tells the server that we started from another one that has taken its port. Only commands without effects are sent. */
import { join } from 'node:path';
import { infoField, type ServerCommands } from './server-commands.js';
import type { ServerDisk } from './server-disk.js';
import { CONFIG_FILE, PID_FILE } from './server-runner.js';

/**
 * Whether the server that replies is the one that we started. Any one proof is enough, because a wrapper can
 * move the configuration or pid file, and a server with `--aclfile` lacks the handle's user.
 * @param ownUser the handle's ACL user, whose password is random.
 */
export async function isOwnServer(
  control: ServerCommands,
  disk: ServerDisk,
  ownUser: string | undefined,
): Promise<boolean> {
  const info = await control.run('INFO', 'server');
  if (infoField(info, 'config_file') === join(disk.path, CONFIG_FILE)) return true;
  if (infoField(info, 'process_id') === pidOf(disk)) return true;
  return ownUser !== undefined && (await control.run('ACL', 'WHOAMI')) === ownUser;
}

/** What the server that we started has written to its pid file; null if nothing yet. */
export function pidOf(disk: ServerDisk): string | null {
  try {
    return disk.load(PID_FILE).toString().trim() || null;
  } catch {
    return null;
  }
}

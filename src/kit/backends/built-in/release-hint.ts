/** Tells the user which release has a command that the default release lacks. */
import { warnOnce } from '../../../runtime/warn-once.js';
import { commandTableOf } from '../../../server/modules/command-table.js';
import { DEFAULT_VERSION, REDIS_VERSIONS, releaseTitleOf } from '../../../server/releases/releases.js';

/**
 * Warns that a command needs a newer release, once per release. Probes get no warning: clients try new
 * subcommands of CLIENT in their handshakes, and libraries send a command without its arguments to learn
 * whether it exists.
 * @param argv a command that a node of the default release did not know.
 */
export function warnOfNewerCommand(argv: readonly string[]): void {
  if (argv[0]?.toLowerCase() === 'client') return;
  // Give no hint if the default release has the command, which means that rename-command has removed it.
  if (commandTableOf(DEFAULT_VERSION).resolve(argv) !== undefined) return;
  for (const version of REDIS_VERSIONS.slice(REDIS_VERSIONS.indexOf(DEFAULT_VERSION) + 1)) {
    const command = commandTableOf(version).resolve(argv);
    if (!command?.acceptsArgumentCount(argv.length)) continue;
    warnOnce(
      `${command.fullName.replace('|', ' ').toUpperCase()} needs ${releaseTitleOf(version)}, and the nodes behave as ${releaseTitleOf(DEFAULT_VERSION)} by default. ` +
        `Start them with version: '${version}', or with version: '${DEFAULT_VERSION}' if the test expects this error. ` +
        'For the setup entry, that option belongs in "server", "cluster" or "sentinel". The start command takes --version.',
      `command of ${version}`,
    );
    return;
  }
}

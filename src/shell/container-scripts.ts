/** The shell scripts that control Redis in a real container, when the option `engine` selects one. */
import { quote } from './quote.js';

/** A shell expression for the path of the server. An image has valkey-server, redis-server or both. */
const SERVER = '$(command -v valkey-server || command -v redis-server)';

/** The container's main process, which prints a line and waits for SIGTERM. */
export const IDLE = 'trap exit TERM; echo ready; while :; do sleep 3600 & wait $!; done';
export const PRINT_VERSION = `${SERVER} --version`;

/**
 * Returns the script that starts the server in a real container. It bypasses the image's entrypoint, which
 * would change the user and the owner of the mounted files. The entrypoints of redis:8 and valkey-bundle also
 * load modules, so the script loads those that the configuration file does not list.
 */
export function startScript(folder: string, configFile: string, flags: readonly string[]): string {
  return `cd ${quote(folder)} && for module in /usr/local/lib/redis/modules/*.so /usr/lib/valkey/*.so; do
  if [ -s "$module" ] && ! grep -qF "$module" ${configFile}; then set -- "$@" --loadmodule "$module"; fi
done && ${SERVER} ${[configFile, ...flags].join(' ')} --daemonize yes "$@"`;
}

export function signalScript(signal: string, pidFile: string): string {
  return `kill -${signal.replace('SIG', '')} "$(cat ${quote(pidFile)})"`;
}

/** Returns a script that kills the server, and waits up to half a second for it to exit. */
export function killScript(pidFile: string): string {
  return `pid=$(cat ${quote(pidFile)}); rm -f ${quote(pidFile)}; kill -KILL $pid
      for look in 1 2 3 4 5 6 7 8 9 10; do kill -0 $pid || exit 0; sleep 0.05; done`;
}

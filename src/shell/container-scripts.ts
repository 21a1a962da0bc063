/** The shell scripts that control Redis in a real container, when the option `engine` selects one. */
import { quote } from './quote.js';

/** A shell expression for the path of the server. An image has valkey-server, redis-server or both. */
const SERVER = '$(command -v valkey-server || command -v redis-server)';

export const PRINT_VERSION = `${SERVER} --version`;

/**
 * Returns the container's main process, which prints a line and runs until `file` is deleted. The servers end
 * with it. If the file is missing from the beginning, the mount does not work. The container then stays for
 * a minute, so that the start of the first server can report that.
 */
export function idleScript(file: string): string {
  return `trap exit TERM; echo ready; [ -e ${quote(file)} ] || sleep 60
while [ -e ${quote(file)} ]; do sleep 1 & wait $!; done`;
}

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

/** Returns a script that sends the server a signal, unless it has exited. */
export function signalScript(signal: string, pidFile: string): string {
  return `kill -${signal.replace('SIG', '')} "$(cat ${quote(pidFile)})" || true`;
}

/** Returns a script that kills the server, and waits up to half a second for it to exit. */
export function killScript(pidFile: string): string {
  return `pid=$(cat ${quote(pidFile)}); rm -f ${quote(pidFile)}; kill -KILL $pid
      for look in 1 2 3 4 5 6 7 8 9 10; do kill -0 $pid || exit 0; sleep 0.05; done`;
}

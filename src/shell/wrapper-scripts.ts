/**
 * The wrapper scripts that are generated at run time. The static ones are in wrappers/, which the build
 * copies.
 */
import { quote } from './quote.js';

/**
 * Returns a wrapper script for `node` that restores the preload flags. The script removes itself from the
 * PATH, because the `node` of a version manager may search the PATH again.
 */
export function nodeWrapper(flags: string): string {
  return `#!/bin/sh
case " $NODE_OPTIONS $* " in
  */setup-child.cjs* | *' --permission '* | *' --experimental-permission '*) ;;
  *) export NODE_OPTIONS=${quote(flags)}"\${NODE_OPTIONS:+ $NODE_OPTIONS}" ;;
esac
rtc_rest=$PATH: PATH=
while [ -n "$rtc_rest" ]; do
  [ "\${rtc_rest%%:*}/node" -ef "$0" ] || PATH=$PATH:\${rtc_rest%%:*}
  rtc_rest=\${rtc_rest#*:}
done
PATH=\${PATH#:}
exec node "$@"
`;
}

/** Returns a wrapper script that runs `program` if `file` exists, and otherwise `other`. */
export function switchingWrapper(file: string, program: string, other: string): string {
  return `#!/bin/sh\n[ -e ${quote(file)} ] && exec ${quote(program)} "$@"\nexec ${quote(other)} "$@"\n`;
}

/**
 * Rewrites the relative paths in a wrapper script, so that a copy works in another folder.
 * @param entries the folder of the package's entry points.
 */
export function relocatedWrapper(script: string, entries: string): string {
  return script.replaceAll('"$folder/../..', () => `${quote(entries)}"`);
}

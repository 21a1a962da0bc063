/** The wrappers that are written at run time. The build copies those in wrappers/ into the package. */
import { quote } from './quote.js';

/** It leaves the PATH first, because the `node` of a version manager may look for the next one there. */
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

/** It runs one program if a file exists, and else the other. */
export function switchingWrapper(file: string, program: string, other: string): string {
  return `#!/bin/sh\n[ -e ${quote(file)} ] && exec ${quote(program)} "$@"\nexec ${quote(other)} "$@"\n`;
}

/** A copy of a packaged wrapper for another place. @param entries the folder of the package's entry points. */
export function relocatedWrapper(script: string, entries: string): string {
  return script.replaceAll('"$folder/../..', () => `${quote(entries)}"`);
}

/** The scripts that this package gives to `sh -c` for its own helper processes. */

/** This script waits for a line or the end of its input, and then becomes the program in its arguments. */
export const EXEC_AFTER_INPUT = 'read line; exec "$0" "$@"';

/**
 * This script prints the name of each signal that it receives, and echoes each line of input. It must survive
 * a signal, or it would miss one that follows at once.
 */
export const REPORT_SIGNALS = `for name in INT TERM HUP QUIT USR1 USR2; do trap "echo SIG$name; got=1" $name; done
while got=; line=; read line || [ -n "$got" ]; do [ -z "$line" ] || echo "$line"; done`;

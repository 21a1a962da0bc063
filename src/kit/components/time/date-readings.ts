/** Reports when nodes of this thread show their date to a test, which then must not see it go back. */

/** INFO is missing, because clients send it whenever they connect. */
const SHOW_DATE = /^(time|lastsave|h?p?expiretime|ts\.(incr|decr)by)$/i;
/** These make an ID or a timestamp from the date, if they get `*` for it. */
const STAMP_WITH_DATE = /^(xadd|ts\.m?add)$/i;
const RUN_SCRIPT = /^(eval|fcall)/i;

export const dateReadingListeners = new Set<() => void>();

export function reportDateReading(): void {
  for (const listener of dateReadingListeners) listener();
}

/** Call it before a command of a client or of a script runs. */
export function reportIfDateIsRead(argv: readonly unknown[]): void {
  const name = String(argv[0]);
  if (SHOW_DATE.test(name) || (STAMP_WITH_DATE.test(name) && argv.includes('*'))) reportDateReading();
}

/** The same for node.command(). No interceptor sees the calls of its scripts, so each script counts. */
export function reportIfCommandMayReadDate(args: readonly unknown[]): void {
  if (RUN_SCRIPT.test(String(args[0]))) reportDateReading();
  else reportIfDateIsRead(args);
}

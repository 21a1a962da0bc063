/** Aborts the process with a crash report (serverPanic in debug.c). */
import type { Config } from '../config/config.js';
import { type RedisVersion, termsFor } from '../releases/releases.js';

/** The shell's exit code for SIGABRT. */
const ABORTED = 128 + 6;

interface PanickingNode {
  readonly version: RedisVersion;
  readonly config: Config;
  log(level: 'warning', text: string): void;
  exit(reason: string, code: number): void;
}

export function logBugReport(node: PanickingNode, lines: readonly string[]): void {
  const title = termsFor(node.version).title.toUpperCase();
  node.log('warning', `\n\n=== ${title} BUG REPORT START: Cut & paste starting from here ===`);
  for (const line of lines) node.log('warning', line);
}

/** @param why the exit reason for the node's observers. */
export function abort(node: PanickingNode, why: string): void {
  node.exit(why, node.config.values['use-exit-on-panic'] ? 1 : ABORTED);
}

export function failAssertion(node: PanickingNode, condition: string, why = condition): void {
  logBugReport(node, ['=== ASSERTION FAILED ===', `==> '${condition}' is not true`]);
  abort(node, why);
}

export function panic(node: PanickingNode, reason: string, why = reason): void {
  logBugReport(node, [
    '------------------------------------------------',
    '!!! Software Failure. Press left mouse button to continue',
    `Guru Meditation: ${reason}`,
  ]);
  abort(node, why);
}

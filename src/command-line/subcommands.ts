/** The subcommands that a running cluster of this release accepts. */
import { VERBS } from '../control/http/verbs.js';

export function isSubcommand(name: string): boolean {
  return name === 'verbs' || name === 'stop' || VERBS.has(name);
}

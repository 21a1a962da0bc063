/** The subcommands that a running cluster of this release accepts. */
import { VERBS } from '../testkit/api/verbs.js';

export function isSubcommand(name: string): boolean {
  return name === 'verbs' || name === 'stop' || VERBS.has(name);
}

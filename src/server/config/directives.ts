// The directives of the supported releases by name, and the type of their values.

import type { RedisVersion } from '../releases/releases.js';
import { isSince } from '../releases/since.js';
import type { Directive, ValueOf } from './directive.js';
import { CLUSTER_DIRECTIVES } from './directives/cluster.js';
import { DATA_DIRECTIVES } from './directives/data.js';
import { NETWORK_DIRECTIVES } from './directives/network.js';
import { PERSISTENCE_DIRECTIVES } from './directives/persistence.js';
import { REPLICATION_DIRECTIVES } from './directives/replication.js';
import { SERVER_DIRECTIVES } from './directives/server.js';

export const DIRECTIVES = {
  ...NETWORK_DIRECTIVES,
  ...SERVER_DIRECTIVES,
  ...DATA_DIRECTIVES,
  ...PERSISTENCE_DIRECTIVES,
  ...REPLICATION_DIRECTIVES,
  ...CLUSTER_DIRECTIVES,
} as const;

export type DirectiveName = keyof typeof DIRECTIVES;

/** The values of DIRECTIVES: yes/no as boolean, numbers in the directive's own unit, choices as their words, unset texts as ''. */
export type ConfigValues = { readonly [N in DirectiveName]: ValueOf<(typeof DIRECTIVES)[N]> };

export const DIRECTIVE_NAMES: readonly DirectiveName[] = Object.keys(DIRECTIVES) as DirectiveName[];

/** A name under which a directive is found: its own or an alias. */
export interface DirectiveEntry {
  /** The name of this entry, lower case. */
  readonly name: string;
  readonly directiveName: DirectiveName;
  readonly directive: Directive<unknown>;
  /** CONFIG REWRITE writes the directive under another name. */
  readonly isAlias: boolean;
}

export interface ConfigurableModule {
  readonly name: string;
  /** The directives that the module adds. Their values are in `config.values`, untyped. */
  readonly directives?: Readonly<Record<string, Directive<unknown>>>;
  /** Set if the real module has more directives. Unknown names with this prefix are refused as unsupported. */
  readonly directivePrefix?: string;
}

const entriesByVersion = new Map<string, ReadonlyMap<string, DirectiveEntry>>();

/** The CONFIG names that a version knows with these modules, aliases too, by lower-case name. */
export function directiveEntries(
  version: RedisVersion,
  modules: readonly ConfigurableModule[] = [],
): ReadonlyMap<string, DirectiveEntry> {
  const key = [version, ...modules.map(({ name }) => name)].join();
  let entries = entriesByVersion.get(key);
  if (entries === undefined) {
    entries = buildEntries(version, modules);
    entriesByVersion.set(key, entries);
  }
  return entries;
}

/** The directive's variant for this release. A release that does not know the directive still gets its default. */
export function directiveFor(version: RedisVersion, name: DirectiveName): Directive<unknown> {
  const directive = DIRECTIVES[name] as Directive<unknown>;
  return directive.variants?.find(([where]) => where(version))?.[1] ?? directive;
}

function buildEntries(
  version: RedisVersion,
  modules: readonly ConfigurableModule[],
): ReadonlyMap<string, DirectiveEntry> {
  const entries = new Map<string, DirectiveEntry>();
  for (const directiveName of DIRECTIVE_NAMES) {
    const directive = directiveFor(version, directiveName);
    if (directive.since !== undefined && !isSince(version, directive.since)) continue;
    if (directive.until !== undefined && isSince(version, directive.until)) continue;
    const { alias, renamed, nameSince } = directive;
    const names: string[] = alias === undefined ? [directiveName] : [directiveName, alias];
    if (nameSince !== undefined && !isSince(version, nameSince)) names.shift();
    if (renamed !== undefined && isSince(version, renamed.since)) names.unshift(renamed.to);
    for (const [index, name] of names.entries())
      entries.set(name, { name, directiveName, directive, isAlias: index > 0 });
  }
  for (const [name, directive] of modules.flatMap(({ directives = {} }) => Object.entries(directives)))
    entries.set(name, { name, directiveName: name as DirectiveName, directive, isAlias: false });
  return entries;
}

/** Whether CONFIG GET omits the directive when it matches patterns. */
export function isHidden(directive: Directive<unknown>, version: RedisVersion): boolean {
  return directive.hidden === true || directive.hidden?.(version) === true;
}

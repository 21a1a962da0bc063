/** The view of a module for code that does not run its commands: MODULE LIST, COMMAND DOCS, ACL categories and RDB loading. */
import type { ModuleType } from '../keyspace/values/module-value.js';
import type { ModuleCategory } from './command-metadata.js';

export interface KnownModule {
  /** The name in MODULE LIST, such as `ReJSON`. */
  readonly name: string;
  readonly version: number;
  readonly path: string;
  /** What INFO modules reports as `options`. */
  readonly options: string;
  /** The categories that the module adds to ACL CAT. */
  readonly aclCategories: readonly string[];
  /** The module's commands, in lower case, separated by spaces. */
  readonly commandNames: string;
  readonly typeNames: readonly string[];
  readonly load: () => {
    readonly types: readonly ModuleType[];
    readonly argumentDocs: Readonly<Record<string, string>>;
  };
}

export function moduleCategory(name: string): ModuleCategory {
  return name as ModuleCategory;
}

export function hasCommand({ commandNames }: KnownModule, name: string): boolean {
  return name !== '' && commandNames.split(' ').includes(name.toLowerCase());
}

/** Loads only the module that has the type. */
export function moduleTypeIn(modules: readonly KnownModule[], name: string): ModuleType | undefined {
  const module = modules.find(({ typeNames }) => typeNames.includes(name));
  return module?.load().types.find((type) => type.name === name);
}

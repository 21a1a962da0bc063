/**
 * Removes the fields that a later definition of a Compose service overrides or resets.
 * https://docs.docker.com/reference/compose-file/merge/
 */
import { type Document, isMap, isScalar, type Node, visit } from 'yaml';
import { isPlainObject } from '../../../base/arguments.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';
import type { VariableLookup } from './variables.js';

export type Fields = Readonly<Record<string, unknown>>;
/** The sequence of keys that leads to a value in a YAML document. */
export type YamlPath = readonly string[];

/** One definition of a service, network, config or secret as it is written, before its variables are replaced. */
export interface Definition {
  readonly fields: Fields;
  /** The folder against which this definition's relative paths are resolved. */
  readonly folder: string;
  /** Looks up the variables in its fields. */
  readonly lookUp: VariableLookup;
  /** The fields that this definition does not inherit, because they are tagged `!reset` or `!override`. */
  readonly replaces: readonly YamlPath[];
}

/** Far more than a file has, unless its aliases multiply each other. */
const MAX_KEYS = 100_000;

/**
 * Removes the tags `!override` and `!reset`, and the values tagged `!reset`.
 * @returns the tagged key paths below each of the `roots`. A tag in an anchor counts wherever the anchor is used.
 */
export function takeMergeTags(document: Document, roots: readonly unknown[]): YamlPath[][] {
  const anchors = new Map<string, Node>();
  const targets = new Map<unknown, Node | undefined>();
  const tags = new Map<unknown, string>();
  visit(document, {
    Alias: (_, alias) => void targets.set(alias, anchors.get(alias.source)),
    Value(_, node) {
      if (node.anchor !== undefined) anchors.set(node.anchor, node);
      if (node.tag !== '!reset' && node.tag !== '!override') return;
      tags.set(node, node.tag);
      delete node.tag;
    },
  });
  if (tags.size === 0) return [];
  const resolved = (node: unknown): unknown => targets.get(node) ?? node;
  let keys = 0;
  const pathsIn = (map: unknown, outer: readonly unknown[]): YamlPath[] => {
    if (!isMap(map) || outer.includes(map)) return [];
    keys += map.items.length;
    if (keys > MAX_KEYS) throw new UnsupportedContainer('it has too many aliases');
    return map.items.flatMap(({ key, value }) => {
      const inner = pathsIn(resolved(value), [...outer, map]);
      if (isScalar(key) && key.source === '<<') return inner;
      return (tags.has(resolved(value)) ? [[], ...inner] : inner).map((path) => [String(key), ...path]);
    });
  };
  const paths = roots.map((root) => pathsIn(root, []));
  visit(document, {
    Pair: (_, { value }) => (tags.get(resolved(value)) === '!reset' ? visit.REMOVE : undefined),
  });
  return paths;
}

/** Removes from each definition the fields that a later definition replaces. */
export function withoutOverriddenFields(layers: readonly Definition[]): Definition[] {
  return layers.map((layer, index) => ({
    ...layer,
    fields: layers
      .slice(index + 1)
      .flatMap(replacedBy)
      .reduce(without, layer.fields),
  }));
}

function replacedBy({ fields, replaces }: Definition): YamlPath[] {
  // Even null replaces an earlier `command` or `entrypoint`, and restores the image's default.
  return [...replaces, ...['command', 'entrypoint'].filter((key) => key in fields).map((key) => [key])];
}

function without(fields: Fields, [key = '', ...rest]: YamlPath): Fields {
  if (!Object.hasOwn(fields, key)) return fields;
  const { [key]: value, ...others } = fields;
  if (rest.length === 0) return others;
  return isPlainObject(value) ? { ...fields, [key]: without(value, rest) } : fields;
}

/** Removes duplicates, keeping the last item for each key. */
export function dedupeKeepingLast<Item>(items: readonly Item[], keyOf: (item: Item) => string): Item[] {
  return [...new Map(items.map((item) => [keyOf(item), item])).values()];
}

/**
 * Removes the fields that a later definition of a Compose service overrides or resets.
 * https://docs.docker.com/reference/compose-file/merge/
 */
import { type Document, isNode, isPair, visit } from 'yaml';
import { isPlainObject } from '../../../base/arguments.js';

export type Fields = Readonly<Record<string, unknown>>;
/** The sequence of keys that leads to a value in a YAML document. */
export type YamlPath = readonly string[];

/** One definition of a service as it is written, before its variables are replaced. */
export interface ServiceDefinition {
  readonly fields: Fields;
  /** The folder against which this definition's relative paths are resolved. */
  readonly folder: string;
  /** The whole Compose file, for its top-level sections such as `configs` and `secrets`. */
  readonly document: Fields;
  /** The fields that this definition does not inherit, because they are tagged `!reset` or `!override`. */
  readonly replaces: readonly YamlPath[];
}

/**
 * Removes the tags `!override` and `!reset`, and the values tagged `!reset`. Returns the tagged key paths.
 */
export function takeMergeTags(document: Document): YamlPath[] {
  const paths: YamlPath[] = [];
  visit(document, {
    Pair(_, pair, ancestors) {
      const { value } = pair;
      if (!isNode(value) || (value.tag !== '!reset' && value.tag !== '!override')) return undefined;
      paths.push([...ancestors.filter(isPair), pair].map(({ key }) => String(key)));
      if (value.tag === '!reset') return visit.REMOVE;
      delete value.tag;
      return undefined;
    },
  });
  return paths;
}

/** Removes from each definition of a service the fields that a later definition replaces. */
export function withoutOverriddenFields(layers: readonly ServiceDefinition[]): ServiceDefinition[] {
  return layers.map((layer, index) => ({
    ...layer,
    fields: layers
      .slice(index + 1)
      .flatMap(replacedBy)
      .reduce(without, layer.fields),
  }));
}

function replacedBy({ fields, replaces }: ServiceDefinition): YamlPath[] {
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

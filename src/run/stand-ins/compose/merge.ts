/** What a later definition of a service takes away from the earlier ones. https://docs.docker.com/reference/compose-file/merge/ */
import { type Document, isNode, isPair, visit } from 'yaml';
import { isPlainObject } from '../../../base/arguments.js';

export type Fields = Readonly<Record<string, unknown>>;
/** The keys that lead to a value. */
export type Path = readonly string[];

/** One definition of a service as it is written, before its variables are replaced. */
export interface Layer {
  readonly fields: Fields;
  /** Its relative paths begin here. */
  readonly folder: string;
  /** The whole file, which has its `configs` and `secrets`. */
  readonly document: Fields;
  /** The fields that it does not inherit. */
  readonly replaces: readonly Path[];
}

/** Removes the tags `!override` and `!reset`, and the values that have the latter. @returns where they were. */
export function takeMergeTags(document: Document): Path[] {
  const paths: Path[] = [];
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

/** Leaves each layer the fields that no later one replaces. */
export function withoutReplaced(layers: readonly Layer[]): Layer[] {
  return layers.map((layer, index) => ({
    ...layer,
    fields: layers
      .slice(index + 1)
      .flatMap(replacedBy)
      .reduce(without, layer.fields),
  }));
}

function replacedBy({ fields, replaces }: Layer): Path[] {
  // Even null replaces these two, and brings back those of the image.
  return [...replaces, ...['command', 'entrypoint'].filter((key) => key in fields).map((key) => [key])];
}

function without(fields: Fields, [key = '', ...rest]: Path): Fields {
  const { [key]: value, ...others } = fields;
  if (rest.length === 0) return others;
  return isPlainObject(value) ? { ...fields, [key]: without(value, rest) } : fields;
}

/** Of the items with the same key, the last one applies. */
export function lastOfEach<Item>(items: readonly Item[], keyOf: (item: Item) => string): Item[] {
  return [...new Map(items.map((item) => [keyOf(item), item])).values()];
}

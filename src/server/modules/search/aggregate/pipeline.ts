/** Checks the steps of FT.AGGREGATE against an index. Shards load the columns, and the asked node runs the stages on all rows. */
import type { ByteString } from '../../../resp/byte-string.js';
import type { Random } from '../../../time/random.js';
import { fail, overLimit } from '../errors.js';
import type { Schema } from '../indexing/schema.js';
import { compareSortKeys, firstSorted, identityOf, type Value } from '../values.js';
import { type Expression, parseExpression } from './expression.js';
import { isTrue } from './functions.js';
import { reducerOf } from './reducers.js';
import { type Step, withoutAt } from './steps.js';

export type Row = Map<ByteString, Value>;
type Stage = (rows: Iterable<Row>) => Iterable<Row>;
type StepOf<Kind> = Step & { readonly kind: Kind };

const DEFAULT_SORTED_ROWS = 10;
const MAX_GROUPS_PER_ROW = 100_000;

export class Pipeline {
  /** The paths to load from each document, by the names that they get. Null for the value that a SORTABLE field has in the index. */
  readonly columns = new Map<ByteString, ByteString | null>();
  loadsAll = false;
  /** The leading count of the reply: the rows or groups so far that no FILTER has removed. */
  total = 0;
  /** The properties that rows have at this point, in the order of the reply. */
  #names: Set<ByteString>;
  #isGrouped = false;
  readonly #stages: Stage[] = [];
  readonly #schema: Schema;

  /** @param given the properties that the query itself yields. */
  constructor(steps: readonly Step[], schema: Schema, given: readonly ByteString[], random: Random) {
    this.#schema = schema;
    this.#names = new Set(given);
    for (const step of steps) {
      if (step.kind === 'apply') this.#apply(step);
      else if (step.kind === 'filter') this.#filter(step);
      else if (step.kind === 'group') this.#group(step, random);
      else if (step.kind === 'arrange') this.#arrange(step);
      else if (this.#isGrouped) fail('SEARCH_QUERY_BAD LOAD cannot be applied after projectors or reducers');
      else if (step.kind === 'load-all') this.loadsAll = true;
      else for (const { name, path } of step.fields) this.#load(name, path);
    }
  }

  /** Lazy, so that the rows before a failing one are sent. */
  *run(rows: readonly Row[]): Generator<(readonly [ByteString, Value])[]> {
    this.total = rows.length;
    for (const row of this.#stages.reduce<Iterable<Row>>((input, stage) => stage(input), rows)) {
      const names = this.loadsAll && !this.#isGrouped ? row.keys() : this.#names;
      yield [...names].filter((name) => row.has(name)).map((name) => [name, row.get(name)!]);
    }
  }

  #load(name: ByteString, path: ByteString | null): void {
    if (this.#names.has(name)) return;
    this.#names.add(name);
    this.columns.set(name, path);
  }

  /** Whether rows have the property, which is loaded for this if it can be. */
  #provides(name: ByteString, loadsAnyField: boolean): boolean {
    if (this.#names.has(name)) return true;
    const field = this.#schema.fields.get(name);
    const canLoad = this.loadsAll || (field !== undefined && (loadsAnyField || field.flags.has('SORTABLE')));
    if (this.#isGrouped || !canLoad) return false;
    this.#load(name, field?.flags.has('SORTABLE') && !this.loadsAll ? null : name);
    return true;
  }

  #require(name: ByteString, loadsAnyField: boolean): ByteString {
    return this.#provides(name, loadsAnyField)
      ? name
      : fail(`SEARCH_PROP_NOT_FOUND Property not loaded nor in pipeline: \`${name}\``);
  }

  #expression(text: ByteString): Expression {
    const expression = parseExpression(text);
    for (const name of expression.properties) this.#require(name, false);
    return expression;
  }

  #apply({ text, name }: StepOf<'apply'>): void {
    const { evaluate } = this.#expression(text);
    this.#names.add(name);
    this.#stages.push(function* (rows) {
      for (const row of rows) yield row.set(name, evaluate(row));
    });
  }

  #filter({ text }: StepOf<'filter'>): void {
    const { evaluate } = this.#expression(text);
    const countRemoved = (): number => this.total--;
    this.#stages.push(function* (rows) {
      for (const row of rows) {
        if (isTrue(evaluate(row))) yield row;
        else countRemoved();
      }
    });
  }

  #arrange({ keys, page }: StepOf<'arrange'>): void {
    const { offset, count } = page ?? { offset: 0, count: DEFAULT_SORTED_ROWS };
    for (const { name } of keys ?? [])
      if (!this.#provides(name, true))
        fail(`SEARCH_PROP_NOT_FOUND Property \`${name}\` not loaded nor in schema`);
    const compare = ([place, row]: [number, Row], [otherPlace, other]: [number, Row]): number => {
      for (const { name, isDescending } of keys!) {
        const order = compareSortKeys(row.get(name), other.get(name), isDescending);
        if (order !== 0) return order;
      }
      return keys!.at(-1)?.isDescending ? otherPlace - place : place - otherPlace;
    };
    this.#stages.push(function* (input) {
      // LIMIT 0 0 asks for the count, so all rows have to pass the steps before it.
      const rows = keys === null && count > 0 ? input : [...input];
      const sorted =
        keys === null
          ? rows
          : firstSorted((rows as Row[]).entries(), offset + count, compare).map(([, row]) => row);
      let seen = 0;
      for (const row of count === 0 ? [] : sorted) {
        if (++seen > offset) yield row;
        if (seen === offset + count) return;
      }
    });
  }

  #group({ names, reductions }: StepOf<'group'>, random: Random): void {
    for (const name of names)
      if (!this.#provides(name, true)) fail(`SEARCH_PROP_NOT_FOUND No such property \`${name}\``);
    const use = (property: ByteString): ByteString => this.#require(withoutAt(property), true);
    const reducers = reductions.map(
      ({ name, reducer, args }) => [name, reducerOf(reducer, args, use, random)] as const,
    );
    this.#names = new Set();
    for (const name of [...names, ...reductions.map((reduction) => reduction.name)]) {
      if (this.#names.has(name)) fail(`SEARCH_FIELD_DUP Property \`${name}\` specified more than once`);
      this.#names.add(name);
    }
    this.#isGrouped = true;
    this.#stages.push((rows) => {
      const groups = new Map<string, { readonly key: readonly Value[]; readonly members: Row[] }>();
      for (const row of rows) {
        for (const key of groupKeysOf(row, names)) {
          const identity = identityOf(key);
          const group = groups.get(identity) ?? { key, members: [] };
          groups.set(identity, group);
          group.members.push(row);
        }
      }
      this.total = groups.size;
      return [...groups.values()].map(({ key, members }) => {
        const row: Row = new Map(names.map((name, index) => [name, key[index]!]));
        for (const [name, reduce] of reducers) row.set(name, reduce(members));
        return row;
      });
    });
  }
}

/** A row with a list, such as from split(), belongs to the group of each element. */
function groupKeysOf(row: Row, names: readonly ByteString[]): Value[][] {
  let keys: Value[][] = [[]];
  for (const name of names) {
    const value = row.get(name) ?? null;
    const elements =
      typeof value !== 'object' || value === null ? [value] : value.length === 0 ? [null] : value;
    if (keys.length * elements.length > MAX_GROUPS_PER_ROW)
      overLimit('The number of groups of one row', MAX_GROUPS_PER_ROW);
    keys = keys.flatMap((key) => elements.map((element) => [...key, element]));
  }
  return keys;
}

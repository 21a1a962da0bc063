/** FT.SEARCH. https://redis.io/docs/latest/commands/ft.search/ */
import type { CommandContext } from '../../commands/context.js';
import type { ByteString } from '../../resp/byte-string.js';
import { formatGeneral } from '../../resp/number-format.js';
import { DoubleReply, type Reply } from '../../resp/reply.js';
import { ArgumentReader } from './arguments.js';
import { badArguments, throwSearchError, throwUnsupported } from './errors.js';
import { checkNotJson, Highlight } from './highlight.js';
import { asIndexableValue, checkDialect3Field, loadAll } from './indexing/source.js';
import { type PendingFilter, parseFilterOption } from './query/filter-options.js';
import { compareDistances, type DocumentMatch, findDocuments, type QueryResult } from './query/find.js';
import { type LimitClause, parseLimitClause, QueryRequest } from './query/request.js';
import { fieldsReply, resultsReply, type ShardedRead, simpleKeyMap } from './replies.js';
import {
  asText,
  compareSortKeys,
  displayValueOf,
  type SearchValue,
  topSorted,
  type ValueWithText,
} from './values.js';

type Fields = readonly (readonly [ByteString, SearchValue])[];
/** One result. `fields` is null if the reply does not show them, or if they need the key and it is gone. */
type Hit = readonly [
  key: ByteString,
  score: number,
  sortKey: SearchValue | undefined,
  distance: number | undefined,
  fields: Fields | null,
];
type Part = readonly [total: number, hits: readonly Hit[], warnings: readonly string[]];

export class SearchCommand implements ShardedRead<Part> {
  readonly #context: CommandContext;
  readonly #request: QueryRequest;
  #page: LimitClause = { offset: 0, count: 10 };
  #sort: { readonly name: ByteString; readonly isDescending: boolean } | null = null;
  /** The paths of RETURN, by their names in the reply; null to return all fields. */
  #returned: Map<ByteString, ByteString> | null = null;
  /** Each field's position in the reply, so that all hits list their fields in the same order; see #ordered(). */
  readonly #fieldOrder = new Map<ByteString, number>();
  readonly #flags = new Set<string>();
  readonly #filters: PendingFilter[] = [];
  #highlight: Highlight | null = null;

  constructor(context: CommandContext, argv: readonly ByteString[]) {
    this.#context = context;
    this.#request = new QueryRequest(context.node, argv, (args, request) => this.#takeOption(args, request));
    for (const filter of this.#filters) this.#request.filters.push(filter(this.#request));
    const { index, query } = this.#request;
    const name = this.#sort?.name;
    if (
      name !== undefined &&
      !index.schema.fields.has(name) &&
      !query.targets.some((target) => target.distanceName === name)
    )
      throwSearchError(`SEARCH_PROP_NOT_FOUND Property \`${name}\` not loaded nor in schema`);
    const paths = this.#hasContent ? [...(this.#returned?.values() ?? [])] : [];
    this.#highlight?.checkReturned(paths);
    if (this.#request.listsMatches) for (const path of paths) checkDialect3Field(index.schema, path);
  }

  get #hasContent(): boolean {
    return !this.#flags.has('NOCONTENT') && this.#returned?.size !== 0;
  }

  readShard(isAlone: boolean): Part {
    const found = findDocuments(this.#context, this.#request);
    const { offset, count } = this.#page;
    const isDescending = this.#sort?.isDescending === true;
    const ranked = found.matches.map((match) => {
      const sortCell = this.#sortCellOf(found, match);
      return { match, sortCell, sortKey: sortCell?.[0] };
    });
    // With KNN a shard returns all its hits, because it cannot know which are the nearest overall.
    const needed = isAlone || this.#request.query.nearest === null ? offset + count : ranked.length;
    const first = topSorted(ranked, needed, (one, other) => {
      const byId = one.match.document.id - other.match.document.id;
      return (
        this.#compare(one.match.score, one.sortKey, other.match.score, other.sortKey) ||
        (isDescending ? -byId : byId)
      );
    });
    const hits = first.map(({ match, sortCell, sortKey }, rank): Hit => {
      const isShown = this.#hasContent && (!isAlone || rank >= offset);
      return [
        match.document.key,
        match.score,
        sortKey,
        match.distance,
        isShown ? this.#load(found, match, sortCell) : null,
      ];
    });
    return [ranked.length, hits, found.warnings];
  }

  merge(parts: readonly Part[], isAlone: boolean): Reply {
    const { nearest } = this.#request.query;
    const { offset, count } = this.#page;
    let total = parts.reduce((sum, [found]) => sum + found, 0);
    let hits = parts.flatMap((part) => part[1]);
    if (!isAlone && nearest !== null) {
      hits = topSorted(hits, nearest.count, (one, other) => compareDistances(one[3], other[3]));
      total = hits.length;
    }
    if (!isAlone) hits.sort((one, other) => this.#compare(one[1], one[2], other[1], other[2]));
    const results = hits.slice(offset, offset + count).map((hit) => this.#describe(hit));
    if (this.#context.session.protocol === 2)
      return [
        total,
        ...results.flatMap((result) => Object.values(result).filter((value) => value !== undefined)),
      ];
    const maps = results.map((result) => simpleKeyMap({ ...result, values: [] }));
    return resultsReply(
      total,
      maps,
      parts.flatMap((part) => part[2]),
      !isAlone,
    );
  }

  /**
   * The key for WITHSORTKEYS. If the whole hash is loaded, a NUMERIC field without SORTABLE gives its text,
   * not its number.
   */
  #shownSortKey(sortKey: SearchValue | undefined, fields: Fields | null): SearchValue | undefined {
    const { schema } = this.#request.index;
    const field = this.#sort === null ? undefined : schema.fields.get(this.#sort.name);
    if (schema.isJson || this.#returned !== null || field?.type !== 'NUMERIC' || field.flags.has('SORTABLE'))
      return sortKey;
    return fields?.find(([name]) => name === field.name)?.[1] ?? sortKey;
  }

  #describe([id, score, sortedBy, , fields]: Hit): Record<string, Reply | undefined> {
    const sortKey = this.#shownSortKey(sortedBy, fields);
    const key =
      typeof sortKey === 'number'
        ? `#${formatGeneral(sortKey, 17)}`
        : sortKey == null
          ? null
          : `$${asText(sortKey)}`;
    return {
      id,
      score: this.#flags.has('WITHSCORES') ? new DoubleReply(score) : undefined,
      sortkey: this.#flags.has('WITHSORTKEYS') ? key : undefined,
      extra_attributes: this.#hasContent ? fields && fieldsReply(this.#ordered(fields)) : undefined,
    };
  }

  #ordered(fields: Fields): Fields {
    const order = this.#fieldOrder;
    const distances = this.#request.query.targets.flatMap(({ distanceName }) => distanceName ?? []);
    const named = (): ByteString[] => [...(this.#highlight?.names ?? []), ...(this.#returned?.keys() ?? [])];
    const known = order.size > 0 ? [] : [...distances, ...(this.#sort ? [this.#sort.name] : []), ...named()];
    for (const name of [...known, ...fields.map(([name]) => name)])
      if (!order.has(name)) order.set(name, order.size);
    return fields.toSorted(([one], [other]) => order.get(one)! - order.get(other)!);
  }

  #compare(
    score: number,
    sortKey: SearchValue | undefined,
    otherScore: number,
    otherKey: SearchValue | undefined,
  ): number {
    return this.#sort === null
      ? otherScore - score
      : compareSortKeys(sortKey, otherKey, this.#sort.isDescending);
  }

  #sortCellOf(found: QueryResult, match: DocumentMatch): ValueWithText | undefined {
    if (this.#sort === null) return undefined;
    const { index, listsMatches } = this.#request;
    const { document } = match;
    const { name } = this.#sort;
    const field = index.schema.fields.get(name);
    if (field !== undefined && !field.flags.has('SORTABLE')) {
      const source = asIndexableValue(this.#context.db.peek(document.key), index.schema.isJson);
      return index.cellOf(document, source, name, listsMatches);
    }
    const value =
      field === undefined
        ? new Map(found.distancesOf(match)).get(name)
        : document.values.get(field.name)?.sortKey;
    return value === undefined ? undefined : [value];
  }

  #load(found: QueryResult, match: DocumentMatch, sortCell: ValueWithText | undefined): Fields | null {
    const { index, listsMatches } = this.#request;
    const { document } = match;
    const source = asIndexableValue(this.#context.db.peek(document.key), index.schema.isJson);
    const returned = this.#returned;
    const isInIndex = (path: ByteString): boolean => index.schema.fields.get(path)?.flags.has('UNF') === true;
    if (source === null && (returned === null || ![...returned.values()].every(isInIndex))) return null;
    const distances = new Map<ByteString, SearchValue>(found.distancesOf(match));
    const fields = new Map(returned === null ? distances : []);
    if (returned === null && source !== null) {
      if (this.#sort !== null && sortCell !== undefined)
        fields.set(this.#sort.name, displayValueOf(sortCell));
      for (const [name, value] of loadAll(source, listsMatches))
        if (!distances.has(name)) fields.set(name, value);
    }
    for (const [name, path] of returned ?? []) {
      // A distance can be returned only under its own name. With AS, Redis looks for it in the document.
      const cell: ValueWithText | undefined =
        name === path && distances.has(path)
          ? [distances.get(path)!]
          : index.cellOf(document, source, path, listsMatches);
      if (cell !== undefined) fields.set(name, displayValueOf(cell));
    }
    return this.#highlighted(found, match, [...fields]);
  }

  #highlighted(found: QueryResult, match: DocumentMatch, fields: Fields): Fields {
    const highlight = this.#highlight;
    if (highlight === null) return fields;
    const positions = new Set(found.positionsOf(match));
    return fields.map(([name, value]) => [
      name,
      typeof value === 'string'
        ? highlight.apply(match.document, this.#returned?.get(name) ?? name, value, positions)
        : value,
    ]);
  }

  #takeOption(args: ArgumentReader, request: QueryRequest): boolean {
    const { word } = args;
    if (word === 'ADDSCORES') badArguments('ADDSCORES is not supported on FT.SEARCH');
    if (word === 'GROUPBY')
      throwSearchError(
        'SEARCH_QUERY_BAD option `GROUPBY` is mutually exclusive with simple (i.e. search) options',
      );
    if (args.accept('NOCONTENT') || args.accept('WITHSCORES') || args.accept('WITHSORTKEYS'))
      this.#flags.add(word);
    else if (args.accept('LIMIT')) this.#takePage(args, request.config['search-max-search-results']);
    else if (args.accept('RETURN')) this.#takeReturned(new ArgumentReader(args.list(word)));
    else if (args.accept('FILTER') || args.accept('GEOFILTER'))
      this.#filters.push(parseFilterOption(word, args));
    else if (args.accept('HIGHLIGHT')) this.#highlight = new Highlight(args, request.index.schema);
    else if (args.accept('SUMMARIZE')) {
      checkNotJson(request.index.schema);
      throwUnsupported(word);
    } else if (args.accept('SORTBY')) {
      if (this.#sort !== null) badArguments('Multiple SORTBY steps are not allowed');
      const name = args.next() ?? badArguments('Bad SORTBY arguments');
      this.#sort = { name, isDescending: !args.accept('ASC') && args.accept('DESC') };
      if (args.accept('MAX')) badArguments('SORTBY MAX is not supported by FT.SEARCH');
    } else return false;
    return true;
  }

  /** A page that reaches past the maximum is cut short without an error. */
  #takePage(args: ArgumentReader, maxResults: number): void {
    const { offset, count } = parseLimitClause(args, { offset: maxResults, count: maxResults });
    this.#page = { offset, count: Math.min(count, maxResults - offset) };
  }

  #takeReturned(list: ArgumentReader): void {
    this.#returned ??= new Map();
    while (list.remaining > 0) {
      const path = list.next()!;
      const hasAlias = list.accept('AS');
      if (hasAlias && list.word === 'AS') badArguments('Alias for RETURN cannot be `AS`');
      const name = hasAlias
        ? (list.next() ?? badArguments('RETURN path AS name - must be accompanied with NAME'))
        : path;
      if (!this.#returned.has(name)) this.#returned.set(name, path);
    }
  }
}

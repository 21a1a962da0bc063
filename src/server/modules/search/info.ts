/** FT.INFO and FT.TAGVALS. */
import type { CommandContext } from '../../commands/context.js';
import type { ByteString } from '../../resp/byte-string.js';
import { DoubleReply, MapReply, type Reply, SetReply } from '../../resp/reply.js';
import { cursorsOf, MAX_CURSORS } from './aggregate/cursors.js';
import { throwSearchError } from './errors.js';
import { Indexes } from './indexing/indexes.js';
import type { IndexSchema, SchemaField } from './indexing/schema.js';
import type { IndexingFailures, SearchIndex } from './indexing/search-index.js';
import { DEFAULT_STOP_WORDS } from './indexing/words.js';
import { type ShardedRead, simpleKeyMap, simpleString } from './replies.js';

const COUNTS = ['documents', 'lastId', 'terms', 'records', 'indexing', 'uses'] as const;

/**
 * One shard's counters and indexing failures. The failures are those of the index, then those of each field.
 */
type Part = readonly [counts: readonly number[], failures: readonly IndexingFailures[]];

const FLAG_ORDER = 'CASESENSITIVE SORTABLE UNF NOSTEM NOINDEX WITHSUFFIXTRIE INDEXEMPTY INDEXMISSING'.split(
  ' ',
);
/** These FT.INFO fields describe Redis's own data structures, and are reported as 0. */
const SIZES =
  'offset_vectors_sz_mb doc_table_size_mb sortable_values_size_mb key_table_size_mb tag_overhead_sz_mb text_overhead_sz_mb total_index_memory_sz_mb geoshapes_sz_mb';
const AVERAGES = 'bytes_per_record_avg offsets_per_term_avg offset_bits_per_record_avg';
const GC_STATS =
  'bytes_collected total_ms_run total_cycles average_cycle_time_ms last_run_time_ms gc_numeric_trees_missed gc_blocks_denied';

const double = (value: number): Reply => new DoubleReply(value);

function zeros(names: string, zero: Reply = double(0)): Record<string, Reply> {
  return Object.fromEntries(names.split(' ').map((name) => [name, zero]));
}

export class InfoCommand implements ShardedRead<Part> {
  readonly #index: SearchIndex;
  readonly #isResp3: boolean;
  readonly #cursorStats: Reply;

  constructor({ node, session, nowMs }: CommandContext, argv: readonly ByteString[]) {
    const indexes = Indexes.of(node);
    this.#index = indexes.get(argv[1]!);
    const cursors = [...indexes.byName.values()].reduce(
      (sum, index) => sum + cursorsOf(index, nowMs).size,
      0,
    );
    this.#cursorStats = simpleKeyMap({
      global_idle: cursors,
      global_total: cursors,
      index_capacity: MAX_CURSORS,
      index_total: cursorsOf(this.#index, nowMs).size,
    });
    this.#isResp3 = session.protocol === 3;
  }

  readShard(): Part {
    const { documents, lastId, words, stems, records, failures, pendingScans, schema } = this.#index;
    const uses = ++this.#index.uses;
    const counts = [
      documents.size,
      lastId,
      words.size + stems.size,
      records,
      Math.min(1, pendingScans),
      uses,
    ];
    return [counts, [null, ...schema.fields.keys()].map((name) => failures.get(name) ?? [0, null, null])];
  }

  merge(parts: readonly Part[]): Reply {
    const { name, schema } = this.#index;
    const each = (count: (typeof COUNTS)[number]): number[] =>
      parts.map(([counts]) => counts[COUNTS.indexOf(count)]!);
    const sum = (count: (typeof COUNTS)[number]): number =>
      each(count).reduce((total, value) => total + value, 0);
    const errorsAt = (position: number) => {
      const all = parts.flatMap(([, failures]) => failures.slice(position, position + 1));
      const [, lastError, lastKey] = all.find(([count]) => count > 0) ?? [];
      return {
        'indexing failures': all.reduce((total, [count]) => total + count, 0),
        'last indexing error': simpleString(lastError ?? 'N/A'),
        'last indexing error key': lastKey ?? 'N/A',
      };
    };
    const fields = [...schema.fields.values()];
    return simpleKeyMap({
      index_name: simpleString(name),
      index_options: ['NOHL', 'MAXTEXTFIELDS'].filter((flag) => schema.flags.has(flag)).map(simpleString),
      index_definition: describeSchema(schema),
      attributes: fields.map((field) => this.#describeField(field)),
      num_docs: sum('documents'),
      max_doc_id: Math.max(0, ...each('lastId')),
      num_terms: sum('terms'),
      num_records: sum('records'),
      ...zeros('inverted_sz_mb vector_index_sz_mb'),
      total_inverted_index_blocks: 0,
      ...zeros(SIZES),
      records_per_doc_avg: double(sum('records') / sum('documents')),
      ...zeros(AVERAGES, double(0 / sum('records'))),
      hash_indexing_failures: errorsAt(0)['indexing failures'],
      total_indexing_time: double(0),
      indexing: sum('indexing'),
      percent_indexed: double(1 - sum('indexing') / Math.max(1, parts.length)),
      number_of_uses: Math.max(0, ...each('uses')),
      cleaning: 0,
      gc_stats: simpleKeyMap(zeros(GC_STATS)),
      cursor_stats: this.#cursorStats,
      stopwords_list: schema.stopWords === DEFAULT_STOP_WORDS ? undefined : [...schema.stopWords].sort(),
      dialect_stats: simpleKeyMap(zeros('dialect_1 dialect_2 dialect_3 dialect_4', 0)),
      'Index Errors': simpleKeyMap({ ...errorsAt(0), 'background indexing status': simpleString('OK') }),
      'field statistics': fields.map(({ path, name }, index) =>
        simpleKeyMap({
          identifier: simpleString(path),
          attribute: simpleString(name),
          'Index Errors': simpleKeyMap(errorsAt(index + 1)),
        }),
      ),
    });
  }

  #describeField({ path, name, type, weight, separator, vector, flags }: SchemaField): Reply {
    const set = FLAG_ORDER.filter((flag) => flags.has(flag)).map(simpleString);
    const { flat } = simpleKeyMap({
      identifier: simpleString(path),
      attribute: simpleString(name),
      type: simpleString(type),
      WEIGHT: type === 'TEXT' ? double(weight) : undefined,
      SEPARATOR: type === 'TAG' ? simpleString(separator) : undefined,
      ...(vector !== null && {
        algorithm: simpleString(vector.algorithm),
        data_type: simpleString(vector.type),
        dim: vector.dimensions,
        distance_metric: simpleString(vector.metric),
      }),
      ...(vector?.algorithm === 'HNSW' && { M: vector.m, ef_construction: vector.efConstruction }),
    });
    return this.#isResp3 ? new MapReply([...flat, simpleString('flags'), set]) : [...flat, ...set];
  }
}

function describeSchema({
  isJson,
  prefixes,
  filter,
  hasLanguage,
  defaultScore,
  scoreField,
}: IndexSchema): Reply {
  return simpleKeyMap({
    key_type: simpleString(isJson ? 'JSON' : 'HASH'),
    prefixes: prefixes.map(simpleString),
    filter: filter === null ? undefined : simpleString(filter.text),
    default_language: hasLanguage ? simpleString('english') : undefined,
    default_score: double(defaultScore),
    score_field: scoreField === null ? undefined : simpleString(scoreField),
    indexes_all: simpleString('false'),
  });
}

export function tagValues(
  { node }: CommandContext,
  argv: readonly ByteString[],
): ShardedRead<readonly ByteString[]> {
  const index = Indexes.of(node).get(argv[1]!);
  const field = index.schema.fields.get(argv[2]!) ?? throwSearchError('SEARCH_ATTR_BAD No such field');
  if (field.type !== 'TAG') throwSearchError('SEARCH_ATTR_BAD Not a tag field');
  return {
    readShard: () => [...index.tagsOf(field).startingWith('')],
    merge: (parts) => new SetReply([...new Set(parts.flat())].sort()),
  };
}

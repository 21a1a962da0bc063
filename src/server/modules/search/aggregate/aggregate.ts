/** FT.AGGREGATE. */
import type { CommandContext } from '../../../commands/context.js';
import type { ByteString } from '../../../resp/byte-string.js';
import type { Reply } from '../../../resp/reply.js';
import { SearchError, unsupported } from '../errors.js';
import { loadAll, sourceOf } from '../indexing/source.js';
import { compareDistances, type Found, find, type Match } from '../query/find.js';
import { Request } from '../query/request.js';
import { fieldsReply, record, resultsReply, type ShardedRead } from '../replies.js';
import { firstSorted, type Value } from '../values.js';
import { Pipeline, type Row } from './pipeline.js';
import { type Step, takeStep } from './steps.js';

type LoadedRow = readonly [distance: number | undefined, fields: readonly (readonly [ByteString, Value])[]];
type Part = readonly [rows: readonly LoadedRow[], warnings: readonly string[]];

const OTHER_SCORERS = 'TFIDF TFIDF.DOCNORM BM25 BM25STD.NORM BM25STD.TANH DISMAX DOCSCORE HAMMING'.split(' ');

export class Aggregate implements ShardedRead<Part> {
  readonly timeout: { readonly ms: number; reply(): Reply };
  readonly #context: CommandContext;
  readonly #request: Request;
  readonly #pipeline: Pipeline;
  #addsScores = false;

  constructor(context: CommandContext, argv: readonly ByteString[]) {
    const steps: Step[] = [];
    let scorer = 'BM25STD';
    this.#context = context;
    this.#request = new Request(context.node, argv, (args) => {
      if (args.accept('ADDSCORES')) this.#addsScores = true;
      else if (args.accept('SCORER')) scorer = args.text('SCORER');
      else return takeStep(args, steps);
      return true;
    });
    // redis-py always names TFIDF. Without ADDSCORES no scorer changes the result.
    const isUnused = !this.#addsScores && OTHER_SCORERS.includes(scorer);
    if (scorer !== 'BM25STD' && !isUnused) unsupported(`SCORER ${scorer}`);
    const { index, query, timeoutMs } = this.#request;
    const given = [
      ...query.targets.flatMap(({ distanceName }) => distanceName ?? []),
      ...(this.#addsScores ? ['__score'] : []),
    ];
    this.#pipeline = new Pipeline(steps, index.schema, given, context.node.random);
    this.timeout = { ms: timeoutMs, reply: () => this.#reply(0, [], ['Timeout limit was reached']) };
  }

  readShard(): Part {
    const found = find(this.#context, this.#request);
    if (this.#request.query.nearest === null)
      found.matches.sort((one, other) => one.document.id - other.document.id);
    return [found.matches.map((match) => [match.distance, [...this.#load(found, match)]]), found.warnings];
  }

  merge(parts: readonly Part[]): Reply {
    const { nearest } = this.#request.query;
    const all = parts.flatMap(([rows]) => rows);
    const kept =
      nearest === null
        ? all
        : firstSorted(all, nearest.count, ([one], [other]) => compareDistances(one, other));
    const warnings = parts.flatMap((part) => part[1]);
    const results: Reply[] = [];
    try {
      for (const fields of this.#pipeline.run(kept.map((row) => new Map(row[1]))))
        results.push(fieldsReply(fields));
    } catch (error) {
      if (!(error instanceof SearchError) || results.length === 0) throw error;
      warnings.push(error.message);
    }
    return this.#reply(this.#pipeline.total, results, warnings);
  }

  #reply(total: number, rows: readonly Reply[], warnings: readonly string[]): Reply {
    if (this.#context.session.protocol === 2) return [total, ...rows];
    return resultsReply(
      total,
      rows.map((row) => record({ extra_attributes: row, values: [] })),
      warnings,
    );
  }

  #load(found: Found, match: Match): Row {
    const { index } = this.#request;
    const { document } = match;
    const { columns, loadsAll } = this.#pipeline;
    const row: Row = new Map(found.distancesOf(match));
    if (this.#addsScores) row.set('__score', match.score);
    const source = sourceOf(this.#context.db.peek(document.key), index.schema.isJson);
    if (loadsAll && source !== null) for (const [name, value] of loadAll(source)) row.set(name, value);
    for (const [name, path] of columns) {
      let value: Value | undefined = document.key;
      if (path === null) value = document.values.get(index.schema.fields.get(name)!)?.sortKey;
      else if (path !== '__key') value = index.valueOf(document, source, path);
      if (value !== undefined) row.set(name, value);
    }
    return row;
  }
}

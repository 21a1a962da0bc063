/** HIGHLIGHT of FT.SEARCH. https://redis.io/docs/latest/develop/ai/search-and-query/advanced-concepts/highlight/ */
import type { ByteString } from '../../resp/byte-string.js';
import { type ArgumentReader, badValue, NO_ARGUMENT } from './arguments.js';
import { MAX_HIGHLIGHTED_BYTES, overLimit, throwSearchError, throwUnsupported } from './errors.js';
import type { Document } from './indexing/document.js';
import type { IndexSchema, SchemaField } from './indexing/schema.js';
import { wordSpansOf } from './indexing/words.js';

export class Highlight {
  /** The fields to highlight; empty for all indexed TEXT fields. */
  readonly names: ReadonlySet<ByteString>;
  readonly #schema: IndexSchema;
  readonly #tags: readonly [open: ByteString, close: ByteString] = ['<b>', '</b>'];

  constructor(args: ArgumentReader, schema: IndexSchema) {
    this.#schema = schema;
    this.names = new Set(args.accept('FIELDS') ? args.list('HIGHLIGHT') : []);
    while (args.accept('TAGS')) {
      if (args.remaining < 2) badValue('HIGHLIGHT', NO_ARGUMENT);
      this.#tags = [args.next()!, args.next()!];
    }
    checkNotJson(schema);
    if (schema.flags.has('NOHL'))
      throwSearchError(
        'SEARCH_QUERY_BAD Cannot use HIGHLIGHT/SUMMARIZE because NOOFSETS was specified at index level',
      );
    for (const name of this.names)
      if (!schema.fields.has(name))
        throwSearchError(`SEARCH_PROP_NOT_FOUND Property \`${name}\` is not in schema`);
  }

  /**
   * Refuses RETURN fields that are not in the schema. Older releases reject them, and no reply of the current one was
   * recorded.
   */
  checkReturned(paths: Iterable<ByteString>): void {
    for (const path of paths)
      if (!this.#schema.fields.has(path))
        throwUnsupported(`HIGHLIGHT with RETURN of \`${path}\`, which is not in schema,`);
  }

  /**
   * Wraps the matched words of `text` in the tags.
   * @param name a field of the schema or of the hash.
   * @param positions the positions of the words that the query matched in the document.
   */
  apply(document: Document, name: ByteString, text: ByteString, positions: ReadonlySet<number>): ByteString {
    const field = this.#fieldOf(name);
    let position = field && document.values.get(field.name)?.wordsBefore;
    if (position === undefined) return text;
    let [marked, copied] = ['', 0];
    for (const { word, start, end } of wordSpansOf(text)) {
      if (this.#schema.stopWords.has(word) || !positions.has(++position)) continue;
      marked += text.slice(copied, start) + this.#tags[0] + text.slice(start, end) + this.#tags[1];
      copied = end;
      if (marked.length - copied > MAX_HIGHLIGHTED_BYTES)
        overLimit('The length of the tags in one field', MAX_HIGHLIGHTED_BYTES);
    }
    return marked + text.slice(copied);
  }

  #fieldOf(name: ByteString): SchemaField | undefined {
    const { fields } = this.#schema;
    const field =
      fields.get(name) ?? [...fields.values()].find(({ path, type }) => path === name && type === 'TEXT');
    return field !== undefined && (this.names.size === 0 || this.names.has(field.name)) ? field : undefined;
  }
}

export function checkNotJson({ isJson }: IndexSchema): void {
  if (isJson) throwSearchError('SEARCH_QUERY_BAD HIGHLIGHT/SUMMARIZE is not supported with JSON indexes');
}

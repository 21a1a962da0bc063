/** Extracts the terms and field values that an index stores for one key. */
import { asCString, type ByteString } from '../../../resp/byte-string.js';
import { parseDouble } from '../../../resp/double.js';
import { isArray, isNumber, isObject, isString, type Json } from '../../json/tree.js';
import { SearchError, throwSearchError } from '../errors.js';
import { asNumber, type SearchValue } from '../values.js';
import { geohashOf } from './positions.js';
import type { IndexSchema, SchemaField } from './schema.js';
import { type IndexableValue, loadValue, matchesOf } from './source.js';
import { blobBytes, type Vector, type VectorOptions, vectorOf } from './vectors.js';
import { lowerCase, stemOf, tokenize } from './words.js';

/** The uses of a term in a document. */
export interface Occurrences {
  /** The term's count over all fields. A word counts by its field's weight, and a stem counts 1. */
  frequency: number;
  /** The names of the fields that have the term. */
  readonly fields: ByteString[];
  readonly positions: number[];
}

export interface FieldValues {
  /** Tags, numbers, geohashes or vectors. */
  readonly items: readonly (ByteString | number | Vector)[];
  /** The value to sort by, stored only for SORTABLE fields. */
  readonly sortKey: SearchValue | undefined;
  /** The value for RETURN, stored only for fields with UNF. */
  readonly stored: SearchValue | undefined;
  /** For an indexed TEXT field, the position that precedes its first word. */
  readonly wordsBefore: number | undefined;
}

/** An indexed key. Once it is read, only `id` and `key` change, so indexes with the same schema can share the rest. */
export interface Document {
  /** Breaks ties in sorting. A key gets a higher id whenever it is indexed again. */
  id: number;
  key: ByteString;
  readonly score: number;
  /** The number of words, each weighted by its field. */
  length: number;
  readonly words: Map<ByteString, Occurrences>;
  /** The stems that differ from their words. Short words and NOSTEM fields add none. */
  readonly stems: Map<ByteString, Occurrences>;
  /** The values by field name, without the fields that the key lacks. */
  readonly values: Map<ByteString, FieldValues>;
}

const MIN_STEMMED_BYTES = 4;
/** The gap in word positions between the strings of a JSON array, so that no phrase spans two of them. */
const POSITION_GAP = 100;
const JSON_TYPE = 'SEARCH_JSON_TYPE_INVALID Invalid JSON type:';

export class UnfitValue extends SearchError {
  readonly field: SchemaField;

  constructor(field: SchemaField, message: string) {
    super(message);
    this.field = field;
  }
}

/** @throws UnfitValue */
export function readDocument(schema: IndexSchema, key: ByteString, source: IndexableValue): Document {
  const ownScore = schema.scoreField === null ? null : asNumber(loadValue(source, schema.scoreField, true));
  const document: Document = {
    id: 0,
    key,
    score: Math.fround(ownScore ?? schema.defaultScore),
    length: 0,
    words: new Map(),
    stems: new Map(),
    values: new Map(),
  };
  let position = 0;
  for (const field of schema.fields.values()) {
    try {
      position = addField(document, schema, field, source, position);
    } catch (error) {
      throw error instanceof SearchError ? new UnfitValue(field, error.message) : error;
    }
  }
  return document;
}

/** @returns the position of the last word so far. */
function addField(
  document: Document,
  schema: IndexSchema,
  field: SchemaField,
  source: IndexableValue,
  lastPosition: number,
): number {
  let position = lastPosition;
  const inputs =
    source.type === 'hash'
      ? hashInputs(field, source.get(field.path))
      : jsonInputs(field, matchesOf(source, field.path));
  if (inputs === null) return position;
  const isIndexed = !field.flags.has('NOINDEX');
  const wordsBefore = field.type === 'TEXT' && isIndexed ? position : undefined;
  if (wordsBefore !== undefined) {
    for (const [index, text] of inputs.entries())
      position = addText(
        document,
        schema,
        field,
        text as ByteString,
        position + (index > 0 ? POSITION_GAP - 1 : 0),
      );
  }
  const items = isIndexed ? itemsOf(field, inputs) : [];
  document.values.set(field.name, {
    items,
    sortKey: field.flags.has('SORTABLE') ? sortKeyOf(field, inputs[0]) : undefined,
    stored: field.flags.has('UNF') ? loadValue(source, field.path, field.type === 'NUMERIC') : undefined,
    wordsBefore,
  });
  return position;
}

type Input = ByteString | number | Vector;

function sortKeyOf({ flags }: SchemaField, input: Input | undefined): SearchValue | undefined {
  if (typeof input === 'object') return undefined;
  return typeof input === 'string' && !flags.has('UNF') ? lowerCase(input) : input;
}

function itemsOf(field: SchemaField, inputs: readonly Input[]): readonly Input[] {
  if (field.type === 'TEXT') return [];
  if (field.type === 'VECTOR') return inputs;
  if (field.type === 'NUMERIC') return inputs.length === 1 ? inputs : [...new Set(inputs)];
  const texts = inputs as readonly ByteString[];
  return [
    ...new Set<Input>(
      field.type === 'GEO' ? texts.map(geohashOf) : texts.flatMap((text) => tagsOf(field, text)),
    ),
  ];
}

function hashInputs({ type, vector, flags }: SchemaField, text: ByteString | undefined): Input[] | null {
  if (text === undefined) return null;
  if (flags.has('NOINDEX') && !flags.has('SORTABLE')) return [];
  if (type === 'NUMERIC')
    return [
      parseDouble(text) ?? throwSearchError(`SEARCH_NUMERIC_VALUE_INVALID Invalid numeric value: '${text}'`),
    ];
  if (vector === null) return [text];
  if (text.length !== blobBytes(vector))
    throwSearchError(
      `SEARCH_VECTOR_BLOB_SIZE_MISMATCH Could not add vector with blob size ${text.length} (expected size ${blobBytes(vector)})`,
    );
  return [vectorOf(vector, text)];
}

function jsonInputs({ type, vector, flags }: SchemaField, matches: readonly Json[]): Input[] | null {
  const [first] = matches;
  if (first === undefined) return null;
  if (matches.length === 1 && !isArray(first)) return first === null ? [] : [jsonScalar(type, first)];
  const elements = matches.length === 1 && isArray(first) ? first.items : matches;
  if (vector !== null) {
    const lists = elements.some(isArray) ? elements.filter(isArray).map(({ items }) => items) : [elements];
    return lists.map((list) => jsonVector(vector, list));
  }
  if (elements.length === 0 && flags.has('SORTABLE'))
    throwSearchError('SEARCH_VALUE_BAD A SORTABLE field cannot be an empty array');
  const present = elements.filter((element) => element !== null);
  if (type === 'NUMERIC')
    return present.every(isNumber)
      ? present.map(Number)
      : throwSearchError('SEARCH_VALUE_BAD NUMERIC fields can only contain numeric or nulls');
  return present.every(isString)
    ? present
    : throwSearchError('SEARCH_VALUE_BAD TEXT/TAG fields can only contain strings or nulls');
}

function jsonScalar(type: SchemaField['type'], value: Json): Input {
  if (isObject(value)) return throwSearchError(`${JSON_TYPE} Object type can represent only GEOMETRY fields`);
  if (isNumber(value))
    return type === 'NUMERIC'
      ? Number(value)
      : throwSearchError(`${JSON_TYPE} Numeric type can represent only NUMERIC field`);
  if (!isString(value))
    return type === 'TAG'
      ? String(value)
      : throwSearchError(`${JSON_TYPE} Boolean type can be represent only TAG field`);
  if (type === 'NUMERIC' || type === 'VECTOR')
    throwSearchError(`${JSON_TYPE} String type can represent only TEXT, TAG, GEO or GEOMETRY field`);
  return value;
}

function jsonVector(options: VectorOptions, elements: readonly Json[]): Vector {
  if (elements.length !== options.dimensions)
    throwSearchError(
      `SEARCH_VECTOR_LEN_BAD Invalid vector length. Expected ${options.dimensions}, got ${elements.length}`,
    );
  const wrong = elements.findIndex((element) => !isNumber(element));
  if (wrong >= 0) throwSearchError(`SEARCH_VALUE_BAD Invalid vector element at index ${wrong}`);
  return vectorOf(options, elements.map(Number));
}

/** Splits a value into tags. A NUL byte ends the value. */
function tagsOf({ separator, flags }: SchemaField, value: ByteString): ByteString[] {
  const text = asCString(value);
  const cased = flags.has('CASESENSITIVE') ? (tag: ByteString) => tag : lowerCase;
  const tags = separator === '' ? [text] : text.split(separator).map(trimmed);
  return tags.filter((tag) => tag !== '' || flags.has('INDEXEMPTY')).map(cased);
}

/** Trims ASCII white space. `trim()` would also remove 0xa0, which is a part of many UTF-8 characters. */
function trimmed(text: ByteString): ByteString {
  const isSpace = (at: number): boolean => ' \t\n\v\f\r'.includes(text[at]!);
  let [start, end] = [0, text.length];
  while (start < end && isSpace(start)) start++;
  while (end > start && isSpace(end - 1)) end--;
  return text.slice(start, end);
}

/** @returns the position of the last word. */
function addText(
  document: Document,
  { stopWords }: IndexSchema,
  field: SchemaField,
  text: ByteString,
  after: number,
): number {
  const weight = Math.max(1, Math.floor(field.weight));
  const isStemmed = !field.flags.has('NOSTEM');
  let position = after;
  const add = (terms: Map<ByteString, Occurrences>, term: ByteString, frequency: number): void => {
    const known = terms.get(term);
    if (known === undefined) {
      terms.set(term, { frequency, fields: [field.name], positions: [position] });
      return;
    }
    known.frequency += frequency;
    known.positions.push(position);
    if (known.fields.at(-1) !== field.name) known.fields.push(field.name);
  };
  for (const word of text === '' && field.flags.has('INDEXEMPTY') ? [''] : tokenize(text)) {
    if (stopWords.has(word)) continue;
    position++;
    document.length += weight;
    add(document.words, word, weight);
    const stem = isStemmed && word.length >= MIN_STEMMED_BYTES ? stemOf(word) : word;
    if (stem !== word) add(document.stems, stem, 1);
  }
  return position;
}

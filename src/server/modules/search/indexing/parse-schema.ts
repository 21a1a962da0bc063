/** The arguments of FT.CREATE and FT.ALTER. https://redis.io/docs/latest/commands/ft.create/ */
import { type ByteString, toUpperAscii } from '../../../resp/byte-string.js';
import { parseDouble } from '../../../resp/double.js';
import { parseExpression } from '../aggregate/expression.js';
import { ArgumentReader, badValue, OUT_OF_BOUNDS } from '../arguments.js';
import { badArguments, MAX_FIELDS, MAX_TEXT_FIELDS, throwSearchError, throwUnsupported } from '../errors.js';
import { FIELD_TYPES, type FieldType, type IndexSchema, type SchemaField } from './schema.js';
import { jsonPathOf } from './source.js';
import type { VectorOptions } from './vectors.js';
import { DEFAULT_STOP_WORDS, lowerCase } from './words.js';

const OTHER_LANGUAGES =
  'arabic armenian basque catalan chinese danish dutch finnish french german greek hindi hungarian indonesian irish italian lithuanian nepali norwegian portuguese romanian russian serbian spanish swedish tamil turkish yiddish'.split(
    ' ',
  );
const INDEX_FLAGS = ['SKIPINITIALSCAN', 'MAXTEXTFIELDS', 'NOHL'];
const REFUSED_OPTIONS = 'TEMPORARY NOOFFSETS NOFIELDS NOFREQS PAYLOAD_FIELD LANGUAGE_FIELD ASYNC'.split(' ');
const OTHER_VECTOR_TYPES = ['FLOAT16', 'BFLOAT16', 'INT8', 'UINT8'];
const MAX_DIMENSIONS = 32_768;
/** Without MAXTEXTFIELDS, FT.ALTER cannot cross this limit on the number of indexed TEXT fields. */
const NARROW_TEXT_FIELDS = 32;

const FIELD_FLAGS: Readonly<Record<FieldType, readonly string[]>> = {
  TEXT: ['NOSTEM', 'WITHSUFFIXTRIE', 'INDEXEMPTY', 'INDEXMISSING'],
  TAG: ['CASESENSITIVE', 'WITHSUFFIXTRIE', 'INDEXEMPTY', 'INDEXMISSING'],
  NUMERIC: ['INDEXMISSING'],
  GEO: ['INDEXMISSING'],
  VECTOR: ['INDEXMISSING'],
};

const VECTOR_NUMBERS = {
  FLAT: ['DIM', 'INITIAL_CAP', 'BLOCK_SIZE'],
  HNSW: ['DIM', 'INITIAL_CAP', 'M', 'EF_CONSTRUCTION', 'EF_RUNTIME'],
};

/** @returns true for English and false for an unknown language. Throws for the other languages. */
export function checkLanguage(language: ByteString): boolean {
  if (OTHER_LANGUAGES.includes(lowerCase(language))) throwUnsupported(`LANGUAGE ${language}`);
  return lowerCase(language) === 'english';
}

/** @param argv the arguments after the index name. */
export function parseSchema(argv: readonly ByteString[]): IndexSchema {
  const args = new ArgumentReader(argv);
  const schema: IndexSchema = {
    isJson: false,
    prefixes: [''],
    filter: null,
    defaultScore: 1,
    scoreField: null,
    hasLanguage: false,
    stopWords: DEFAULT_STOP_WORDS,
    flags: new Set(),
    fields: new Map(),
  };
  while (!args.accept('SCHEMA')) {
    const { word } = args;
    const option = args.next() ?? badArguments('No schema found');
    if (['ON', 'FILTER', 'LANGUAGE', 'SCORE', 'SCORE_FIELD', 'INDEXALL'].includes(word))
      applyOption(schema, word, args.text(word));
    else if (word === 'PREFIX') schema.prefixes = args.list(word);
    else if (word === 'STOPWORDS') schema.stopWords = new Set(args.notEmpty(word).list(word).map(lowerCase));
    else if (INDEX_FLAGS.includes(word)) schema.flags.add(word);
    else if (REFUSED_OPTIONS.includes(word)) throwUnsupported(`FT.CREATE ${word}`);
    else throwSearchError(`SEARCH_ARG_UNRECOGNIZED Unknown argument \`${option}\``);
  }
  if (schema.prefixes.length === 0) schema.prefixes = [''];
  if (args.remaining === 0) badArguments('Fields arguments are missing');
  for (const field of parseFields(args, schema)) schema.fields.set(field.name, field);
  return schema;
}

function applyOption(schema: IndexSchema, option: string, text: ByteString): void {
  const word = toUpperAscii(text);
  if (option === 'ON') {
    if (word !== 'HASH' && word !== 'JSON') throwSearchError(`SEARCH_ADD_ARGS Invalid rule type: ${text}`);
    schema.isJson = word === 'JSON';
  } else if (option === 'FILTER') {
    schema.filter = { text, expression: parseExpression(text, true) };
  } else if (option === 'LANGUAGE') {
    schema.hasLanguage = checkLanguage(text) || throwSearchError('SEARCH_ADD_ARGS Invalid language');
  } else if (option === 'SCORE') {
    const score = text === '' ? -1 : (parseDouble(text) ?? -1);
    schema.defaultScore =
      score >= 0 && score <= 1 ? score : throwSearchError('SEARCH_ADD_ARGS Invalid score');
  } else if (option === 'SCORE_FIELD') {
    schema.scoreField = text;
  } else if (word !== 'DISABLE') {
    throwUnsupported(`FT.CREATE INDEXALL ${text}`);
  }
}

/** Parses all remaining arguments as new fields, without changing the schema. */
export function parseFields(args: ArgumentReader, { fields, isJson }: IndexSchema): SchemaField[] {
  const all = new Map(fields);
  while (args.remaining > 0) {
    if (all.size === MAX_FIELDS)
      throwSearchError(`SEARCH_LIMIT_OVER Schema is limited to ${MAX_FIELDS} fields`);
    const path = args.next()!;
    const name = args.accept('AS') ? (args.next() ?? badArguments('AS requires an argument')) : path;
    if (all.has(name)) throwSearchError(`SEARCH_QUERY_BAD Duplicate field in schema - ${name}`);
    all.set(name, parseField(args, path, name, isJson));
    if (isJson && path.startsWith('$') && jsonPathOf(path) === null)
      badArguments(`Invalid JSONPath '${path}' in attribute '${name}'`);
  }
  if ([...all.values()].filter(({ type }) => type === 'TEXT').length > MAX_TEXT_FIELDS)
    throwSearchError(`SEARCH_LIMIT_OVER Schema is limited to ${MAX_TEXT_FIELDS} TEXT fields`);
  return [...all.values()].slice(fields.size);
}

/**
 * Checks that apply only to clients, because an RDB file or AOF of redis-test-cluster 0.3.0 can have fields that fail
 * them.
 * @param altered the schema to which FT.ALTER adds the fields.
 */
export function checkNewFields(added: readonly SchemaField[], altered?: IndexSchema): void {
  for (const { name, path, vector } of added) {
    if (name.includes('\0')) throwSearchError('SEARCH_QUERY_BAD Field name cannot contain null bytes');
    if (path.includes('\0')) throwSearchError('SEARCH_QUERY_BAD Field path cannot contain null bytes');
    if (vector !== null && vector.epsilon < 0)
      badValue('vector similarity HNSW index `EPSILON`', OUT_OF_BOUNDS);
  }
  if (altered === undefined || altered.flags.has('MAXTEXTFIELDS')) return;
  const isText = ({ type, flags }: SchemaField): boolean => type === 'TEXT' && !flags.has('NOINDEX');
  const before = [...altered.fields.values()].filter(isText).length;
  if (before <= NARROW_TEXT_FIELDS && before + added.filter(isText).length > NARROW_TEXT_FIELDS)
    throwSearchError(
      'SEARCH_LIMIT_OVER Cannot add more fields. Declare index with wide fields to allow adding unlimited fields',
    );
}

function parseField(args: ArgumentReader, path: ByteString, name: ByteString, isJson: boolean): SchemaField {
  if (args.remaining === 0) badArguments(`Field \`${name}\` does not have a type`);
  if (args.word === 'GEOSHAPE') throwUnsupported('GEOSHAPE');
  const type =
    FIELD_TYPES.find((word) => args.accept(word)) ?? badArguments(`Invalid field type for field \`${name}\``);
  const flags = new Set<string>();
  const vector = type === 'VECTOR' ? parseVector(args) : null;
  const field: SchemaField = { path, name, type, flags, weight: 1, separator: isJson ? '' : ',', vector };
  while (takeTypeOption(args, field));
  // As in Redis, a type's option that follows SORTABLE or NOINDEX is read as the name of the next field.
  while (type !== 'VECTOR') {
    if (args.accept('SORTABLE')) {
      flags.add('SORTABLE');
      if (args.accept('UNF') || isJson || type === 'NUMERIC' || flags.has('CASESENSITIVE')) flags.add('UNF');
    } else if (args.accept('NOINDEX')) flags.add('NOINDEX');
    else break;
  }
  if (flags.has('NOINDEX') && flags.has('INDEXMISSING'))
    badArguments(`'Field \`${name}\` cannot be defined with both \`NOINDEX\` and \`INDEXMISSING\``);
  return field;
}

function takeTypeOption(args: ArgumentReader, field: SchemaField): boolean {
  const { type } = field;
  if (FIELD_FLAGS[type].includes(args.word)) {
    field.flags.add(args.word);
    args.next();
  } else if (type === 'TEXT' && args.accept('WEIGHT')) {
    field.weight = args.number('weight');
  } else if (type === 'TEXT' && args.accept('PHONETIC')) {
    throwUnsupported('PHONETIC');
  } else if (type === 'TAG' && args.accept('SEPARATOR')) {
    field.separator = args.next() ?? badArguments('SEPARATOR requires an argument');
    // Redis's own message contains the literal `%s`.
    if (field.separator.length !== 1)
      badArguments(`Tag separator must be a single character. Got \`%s\`${field.separator}`);
  } else {
    return false;
  }
  return true;
}

function parseVector(args: ArgumentReader): VectorOptions {
  const algorithm = toUpperAscii(args.text('vector similarity algorithm'));
  if (algorithm === 'SVS-VAMANA') throwUnsupported(algorithm);
  if (algorithm !== 'FLAT' && algorithm !== 'HNSW')
    return badValue('vector similarity algorithm', 'Unknown argument');
  const countLabel = 'vector similarity number of parameters';
  const count = args.notEmpty(countLabel).integer(countLabel);
  if (count > args.remaining) badValue('vector similarity', 'not enough arguments');
  if (count % 2 === 1)
    badArguments(
      `Bad number of arguments for vector similarity index: got ${count} but expected even number`,
    );
  const given = new Map<string, string | number>();
  for (let left = count; left > 0; left -= 2) {
    const { word } = args;
    const option = args.next();
    const label = `vector similarity ${algorithm} index \`${word}\``;
    if (word === 'TYPE' || word === 'DISTANCE_METRIC') {
      const choice = toUpperAscii(args.text(label));
      if (word === 'TYPE' && OTHER_VECTOR_TYPES.includes(choice))
        throwUnsupported(`The vector type ${choice}`);
      const choices = word === 'TYPE' ? ['FLOAT32', 'FLOAT64'] : ['L2', 'IP', 'COSINE'];
      given.set(word, choices.includes(choice) ? choice : badValue(label, 'Unknown argument'));
    } else if (VECTOR_NUMBERS[algorithm].includes(word)) {
      given.set(word, args.notEmpty(label).integer(label, word === 'INITIAL_CAP' ? 0 : 1));
    } else if (word === 'EPSILON' && algorithm === 'HNSW') {
      given.set(word, args.number(label));
    } else {
      badValue(`algorithm ${algorithm}`, option ?? '');
    }
  }
  const required = (word: string): string | number =>
    given.get(word) ??
    badArguments(
      `Missing mandatory parameter: cannot create ${algorithm} index without specifying ${word} argument`,
    );
  const type = required('TYPE') as VectorOptions['type'];
  const dimensions = Number(required('DIM'));
  if (dimensions > MAX_DIMENSIONS) throwUnsupported(`DIM above ${MAX_DIMENSIONS}`);
  return {
    algorithm,
    type,
    dimensions,
    metric: required('DISTANCE_METRIC') as VectorOptions['metric'],
    m: Number(given.get('M') ?? 16),
    efConstruction: Number(given.get('EF_CONSTRUCTION') ?? 200),
    epsilon: Number(given.get('EPSILON') ?? 0.01),
  };
}

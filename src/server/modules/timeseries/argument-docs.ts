/** The arguments for COMMAND DOCS, in the notation of commands/arguments/notation.ts. */

const KEY = 'key:key#0';
const SETTINGS =
  'RETENTION>retention:int? CHUNK_SIZE>size:int? DUPLICATE_POLICY>policy? ignore(!IGNORE time:int value:double)?';
const ENCODING = 'ENCODING>encoding?';
const LABELS = 'labels(!LABELS pairs(label value)*)?';
const RANGE =
  'from to !LATEST? FILTER_BY_TS>timestamp:int?* values(!FILTER_BY_VALUE min:double max:double)? COUNT>count:int? aggregation(ALIGN>align? AGGREGATION>aggregators duration:int BUCKETTIMESTAMP>position? !EMPTY?)?';
const SELECTION = 'labels(!WITHLABELS | SELECTED_LABELS>label*)? FILTER>filter*';
const INCREMENT = `${KEY} value:double TIMESTAMP>timestamp? ${SETTINGS} ${ENCODING} ${LABELS}`;
const MULTI_RANGE = `${RANGE} ${SELECTION} group(GROUPBY>label REDUCE>reducer)?`;

export const TIME_SERIES_ARGUMENTS: Readonly<Record<string, string>> = {
  'ts.create': `${KEY} ${SETTINGS} ${ENCODING} ${LABELS}`,
  'ts.alter': `${KEY} ${SETTINGS} ${LABELS}`,
  'ts.add': `${KEY} timestamp value:double ${SETTINGS} ${ENCODING} ON_DUPLICATE>override? ${LABELS}`,
  'ts.madd': `samples(${KEY} timestamp value:double)*`,
  'ts.incrby': INCREMENT,
  'ts.decrby': INCREMENT,
  'ts.del': `${KEY} from to`,
  'ts.createrule': 'source:key#0 destination:key#1 AGGREGATION>aggregator duration:int align:int?',
  'ts.deleterule': 'source:key#0 destination:key#1',
  'ts.get': `${KEY} !LATEST?`,
  'ts.mget': `!LATEST? ${SELECTION}`,
  'ts.range': `${KEY} ${RANGE}`,
  'ts.revrange': `${KEY} ${RANGE}`,
  'ts.mrange': MULTI_RANGE,
  'ts.mrevrange': MULTI_RANGE,
  'ts.info': `${KEY} !DEBUG?`,
  'ts.queryindex': 'filter*',
};

/** The options of TS.CREATE and TS.ALTER, which the commands that create a missing key also take. */
import type { CommandContext } from '../../commands/context.js';
import type { ConfigValues } from '../../config/config.js';
import type { ByteString } from '../../resp/byte-string.js';
import { parseDouble } from '../../resp/double.js';
import {
  integerArgumentOrThrow,
  matchKeyword,
  nonNegativeArgument,
  type TsArguments,
  throwArityError,
  throwTsdbError,
} from './arguments.js';
import {
  CHUNK_SIZE_RULE,
  DUPLICATE_POLICIES,
  type DuplicatePolicy,
  isChunkSize,
  type TimeSeriesConfig,
} from './directives.js';
import { type Label, Series, type SeriesSettings } from './series.js';

/** Returns only the settings that the arguments give. */
export function parseSeriesSettings(args: TsArguments): Partial<SeriesSettings> {
  const [labels, retention, chunkSize] = [
    args.after('labels'),
    args.after('retention'),
    args.after('chunk_size'),
  ];
  const [encoding, policy, ignore] = [
    args.after('encoding'),
    args.after('duplicate_policy'),
    args.after('ignore'),
  ];
  return {
    ...(labels && { labels: labelsOf(labels) }),
    ...(retention && { retention: nonNegativeArgument(retention[0], "Couldn't parse RETENTION") }),
    ...(chunkSize && { chunkSize: chunkSizeOf(chunkSize[0]) }),
    // UNCOMPRESSED alone is the older form of ENCODING UNCOMPRESSED.
    ...(args.has('uncompressed') && { isCompressed: false }),
    ...(encoding && { isCompressed: isCompressed(encoding[0]) }),
    ...(policy && { duplicatePolicy: parseDuplicatePolicy(policy[0]) }),
    ...(ignore && ignoredOf(ignore)),
  };
}

export function newSeries({ node }: CommandContext, args: TsArguments): Series {
  const config = node.config.values as ConfigValues & TimeSeriesConfig;
  return new Series({
    retention: BigInt(config['ts-retention-policy']),
    chunkSize: config['ts-chunk-size-bytes'],
    isCompressed: true,
    duplicatePolicy: config['ts-duplicate-policy'],
    ignoredTime: BigInt(config['ts-ignore-max-time-diff']),
    ignoredValue: config['ts-ignore-max-val-diff'],
    labels: [],
    ...parseSeriesSettings(args),
  });
}

export function parseDuplicatePolicy(text: ByteString | undefined): DuplicatePolicy {
  if (text === undefined) return throwTsdbError("Couldn't parse DUPLICATE_POLICY");
  return matchKeyword(DUPLICATE_POLICIES, text) ?? throwTsdbError('Unknown DUPLICATE_POLICY');
}

/** Parses label-value pairs. A final name without a value is dropped. */
function labelsOf(texts: readonly ByteString[]): Label[] {
  return Array.from({ length: Math.floor(texts.length / 2) }, (_, index) => {
    const [name = '', value = ''] = texts.slice(2 * index, 2 * index + 2);
    return name === '' || value === '' || /[(),]/.test(value)
      ? throwTsdbError("Couldn't parse LABELS")
      : [name, value];
  });
}

function chunkSizeOf(text: ByteString | undefined): number {
  const bytes = Number(integerArgumentOrThrow(text, "Couldn't parse CHUNK_SIZE"));
  return isChunkSize(bytes) ? bytes : throwTsdbError(`CHUNK_SIZE value ${CHUNK_SIZE_RULE}`);
}

function isCompressed(text: ByteString | undefined): boolean {
  const encoding = matchKeyword(['compressed', 'uncompressed'], text ?? throwArityError());
  return (encoding ?? throwTsdbError('unknown ENCODING parameter')) === 'compressed';
}

function ignoredOf([time, value = '']: readonly ByteString[]): Pick<
  SeriesSettings,
  'ignoredTime' | 'ignoredValue'
> {
  const ignoredTime = integerArgumentOrThrow(time, "Couldn't parse IGNORE");
  const ignoredValue = parseDouble(value) ?? throwTsdbError("Couldn't parse IGNORE");
  return ignoredTime < 0n || ignoredValue < 0
    ? throwTsdbError('IGNORE arguments cannot be negative')
    : { ignoredTime, ignoredValue };
}

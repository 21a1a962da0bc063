/** The options of TS.CREATE and TS.ALTER, which the commands that create a missing key also take. */
import type { CommandContext } from '../../commands/context.js';
import type { ConfigValues } from '../../config/config.js';
import type { ByteString } from '../../resp/byte-string.js';
import { parseDouble } from '../../resp/double.js';
import { integer, notNegative, oneOf, refuse, refuseArity, type Words } from './arguments.js';
import {
  CHUNK_SIZE_RULE,
  DUPLICATE_POLICIES,
  type DuplicatePolicy,
  isChunkSize,
  type TimeSeriesConfig,
} from './directives.js';
import { type Label, Series, type Settings } from './series.js';

/** Returns only the settings that the arguments give. */
export function settingsIn(args: Words): Partial<Settings> {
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
    ...(retention && { retention: notNegative(retention[0], "Couldn't parse RETENTION") }),
    ...(chunkSize && { chunkSize: chunkSizeOf(chunkSize[0]) }),
    // UNCOMPRESSED alone is the older form of ENCODING UNCOMPRESSED.
    ...(args.has('uncompressed') && { isCompressed: false }),
    ...(encoding && { isCompressed: isCompressed(encoding[0]) }),
    ...(policy && { duplicatePolicy: policyOf(policy[0]) }),
    ...(ignore && ignoredOf(ignore)),
  };
}

export function newSeries({ node }: CommandContext, args: Words): Series {
  const config = node.config.values as ConfigValues & TimeSeriesConfig;
  return new Series({
    retention: BigInt(config['ts-retention-policy']),
    chunkSize: config['ts-chunk-size-bytes'],
    isCompressed: true,
    duplicatePolicy: config['ts-duplicate-policy'],
    ignoredTime: BigInt(config['ts-ignore-max-time-diff']),
    ignoredValue: config['ts-ignore-max-val-diff'],
    labels: [],
    ...settingsIn(args),
  });
}

export function policyOf(text: ByteString | undefined): DuplicatePolicy {
  if (text === undefined) return refuse("Couldn't parse DUPLICATE_POLICY");
  return oneOf(DUPLICATE_POLICIES, text) ?? refuse('Unknown DUPLICATE_POLICY');
}

/** Parses label-value pairs. A final name without a value is dropped. */
function labelsOf(texts: readonly ByteString[]): Label[] {
  return Array.from({ length: Math.floor(texts.length / 2) }, (_, index) => {
    const [name = '', value = ''] = texts.slice(2 * index, 2 * index + 2);
    return name === '' || value === '' || /[(),]/.test(value)
      ? refuse("Couldn't parse LABELS")
      : [name, value];
  });
}

function chunkSizeOf(text: ByteString | undefined): number {
  const bytes = Number(integer(text, "Couldn't parse CHUNK_SIZE"));
  return isChunkSize(bytes) ? bytes : refuse(`CHUNK_SIZE value ${CHUNK_SIZE_RULE}`);
}

function isCompressed(text: ByteString | undefined): boolean {
  const encoding = oneOf(['compressed', 'uncompressed'], text ?? refuseArity());
  return (encoding ?? refuse('unknown ENCODING parameter')) === 'compressed';
}

function ignoredOf([time, value = '']: readonly ByteString[]): Pick<
  Settings,
  'ignoredTime' | 'ignoredValue'
> {
  const ignoredTime = integer(time, "Couldn't parse IGNORE");
  const ignoredValue = parseDouble(value) ?? refuse("Couldn't parse IGNORE");
  return ignoredTime < 0n || ignoredValue < 0
    ? refuse('IGNORE arguments cannot be negative')
    : { ignoredTime, ignoredValue };
}

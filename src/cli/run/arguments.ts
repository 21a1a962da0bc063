/** The arguments of `redis-test-cluster run`. */
import { unaccepted } from '../../api/hazard-report.js';
import { type Entries, flag, list, optional, text } from '../../api/schema.js';
import { CommandLineError, UsageError } from '../command-line-error.js';
import { splitArguments } from '../flags.js';
import { acceptedOf, flagValues } from '../start-arguments.js';

export interface RunArguments {
  /** The program and its arguments. */
  readonly command: readonly [string, ...string[]];
  readonly realTime: boolean;
  readonly quiet: boolean;
  readonly hazards: boolean;
  readonly isUnaccepted: ReturnType<typeof unaccepted>;
  readonly report: string | undefined;
}

export function runFlags(): Entries {
  return {
    realTime: optional(flag(), 'Skip no time. The nodes and the redirects stay.'),
    hazards: optional(flag(), 'Record what clients do that breaks on a cluster, and print it at the end.'),
    accept: optional(
      list(text()),
      'With --hazards: ignore these hazards, as kind or kind:COMMAND, separated by commas.',
    ),
    report: optional(text(), 'Folder for HTML reports. One is written if the command fails.'),
    quiet: optional(flag(), 'Print the summary only if the command fails.'),
  };
}

/** @throws CommandLineError, RedisTestClusterError INVALID_ARGUMENT */
export function parseRunArguments(args: readonly string[]): RunArguments {
  const end = args.indexOf('--');
  const [program, ...rest] = end < 0 ? [] : args.slice(end + 1);
  const usage = new UsageError(
    'run takes its options, then --, then a command, as in: redis-test-cluster run -- npm test',
  );
  if (program === undefined || program === '') throw usage;
  const { words, flags } = splitArguments('run', args.slice(0, end), runFlags());
  if (words.length > 0) throw usage;
  const { realTime, quiet, hazards, accept, report } = flagValues('run', runFlags(), flags);
  if (accept !== undefined && hazards !== true) throw new CommandLineError('--accept needs --hazards');
  return {
    command: [program, ...rest],
    realTime: realTime === true,
    quiet: quiet === true,
    hazards: hazards === true,
    isUnaccepted: unaccepted('--accept', ((accept ?? []) as string[]).map(acceptedOf)),
    report: report as string | undefined,
  };
}

/** The arguments of `redis-test-cluster run`. */

import { unacceptedHazardFilter } from '../../api/hazard-report.js';
import { duration, type FieldSchemas, flag, flagOrLatest, list, optional, text } from '../../api/schema.js';
import { type Duration, toMilliseconds } from '../../base/duration.js';
import type { Strict } from '../../base/strict.js';
import { CommandLineError, UsageError } from '../../cli/command-line-error.js';
import { splitFlags } from '../../cli/flags.js';
import { flagValues, parseAcceptedHazard } from '../../cli/start-arguments.js';
import { quote } from '../../shell/quote.js';

export interface RunArguments {
  /** All command-line arguments after `run`, as they were given. */
  readonly words: readonly string[];
  /** The program and its arguments. */
  readonly command: readonly [string, ...string[]];
  readonly realTime: boolean;
  readonly strict: Strict | undefined;
  readonly quiet: boolean;
  readonly verbose: boolean;
  readonly hazards: boolean;
  readonly isUnaccepted: ReturnType<typeof unacceptedHazardFilter>;
  readonly report: string | undefined;
  /** The settings of --explore, or null without that flag. */
  readonly explore: {
    readonly timeoutMs: number;
    /** Whether a search that runs out of time can pass, because the user has chosen the limit. */
    readonly hasOwnTimeout: boolean;
    readonly replay: string | undefined;
    /** The flags of `run` to include in the printed command that replays a finding. */
    readonly flags: readonly string[];
  } | null;
  /** The Compose files, of which each overrides those before it. */
  readonly compose: readonly string[] | undefined;
  readonly hasStandIns: boolean;
}

export function runFlags(): FieldSchemas {
  return {
    realTime: optional(flag(), 'Skip no time. The nodes and the redirects stay.'),
    strict: optional(
      flagOrLatest(),
      'Vary the order of unordered replies, the pages of scans and the delay of expired events with the seed. Default true.',
    ),
    hazards: optional(flag(), 'Record what clients do that breaks on a cluster, and print it at the end.'),
    accept: optional(
      list(text()),
      'With --hazards: ignore these hazards, as kind or kind:COMMAND, separated by commas.',
    ),
    report: optional(text(), 'Folder for HTML reports. One is written if the command fails.'),
    compose: optional(
      text(),
      'Start the Redis, Valkey and Sentinel services of this Compose file. Repeat it for overrides.',
    ),
    standIns: optional(flag(), 'Leave Testcontainers, redis-memory-server and the PATH as they are.'),
    quiet: optional(flag(), 'Print the summary only if the command fails.'),
    verbose: optional(
      flag(),
      'List the Compose services, the stand-ins and where the real time went, also if the command succeeds.',
    ),
    explore: optional(
      flag(),
      'Find bugs with these tests: run the command once for each place that writes, and lose the replies there. Exits with 3 on findings.',
    ),
    timeout: optional(
      duration(),
      'With --explore: try no further place after this much real time. Default: fail after 10m.',
    ),
    replay: optional(text(), 'With --explore: repeat one finding, and show the whole output of the command.'),
  };
}

/**
 * Parses the arguments of `run`.
 * @throws CommandLineError, RedisTestClusterError INVALID_ARGUMENT
 */
export function parseRunArguments(args: readonly string[]): RunArguments {
  const end = args.indexOf('--');
  const [program, ...rest] = end < 0 ? [] : args.slice(end + 1);
  const usage = new UsageError(
    'run takes its options, then --, then a command, as in: redis-test-cluster run -- npm test',
  );
  if (program === undefined || program === '') throw usage;
  const { words, flags } = splitFlags('run', args.slice(0, end), runFlags());
  if (words.length > 0) throw usage;
  const values = flagValues('run', runFlags(), flags);
  const { realTime, strict, quiet, verbose, hazards, accept, report, compose, standIns } = values;
  const explore = exploreArgumentsOf(values, args.slice(0, end));
  if (accept !== undefined && hazards !== true) throw new CommandLineError('--accept needs --hazards');
  if (quiet === true && verbose === true)
    throw new CommandLineError('--quiet cannot be combined with --verbose');
  if (compose !== undefined && standIns === false)
    throw new CommandLineError(
      '--compose asks for stand-ins, and --no-stand-ins for none. For the real services, list their addresses in the option passThrough',
    );
  return {
    words: args,
    command: [program, ...rest],
    realTime: realTime === true,
    strict: strict as Strict | undefined,
    quiet: quiet === true,
    verbose: verbose === true,
    hazards: hazards === true,
    isUnaccepted: unacceptedHazardFilter('--accept', ((accept ?? []) as string[]).map(parseAcceptedHazard)),
    report: report as string | undefined,
    compose: flags.get('compose'),
    hasStandIns: standIns !== false,
    explore,
  };
}

function exploreArgumentsOf(
  values: Record<string, unknown>,
  args: readonly string[],
): RunArguments['explore'] {
  const { explore, timeout = '10m', replay } = values;
  const misplaced = (explore === true ? ['hazards', 'accept', 'report'] : ['timeout', 'replay']).find(
    (name) => values[name] !== undefined,
  );
  if (misplaced === 'accept')
    throw new CommandLineError(
      'With --explore, accepted findings are listed in package.json, as each finding shows',
    );
  if (misplaced !== undefined)
    throw new CommandLineError(
      `--${misplaced} ${explore === true ? 'cannot be combined with' : 'needs'} --explore`,
    );
  if (explore !== true) return null;
  return {
    timeoutMs: toMilliseconds(timeout as Duration, '--timeout'),
    hasOwnTimeout: values['timeout'] !== undefined,
    replay: replay as string | undefined,
    flags: args.filter(
      (arg, index) =>
        !/^--(?:timeout|replay)\b/.test(arg) && !/^--(?:timeout|replay)$/.test(args[index - 1] ?? ''),
    ),
  };
}

/** Quotes a word, if necessary, for a command that the user will paste into a terminal. */
export function quoteForTerminal(word: string): string {
  if (/^[\w./:=@,+-]+$/.test(word)) return word;
  return process.platform === 'win32' ? `"${word.replaceAll('"', '""')}"` : quote(word);
}

/** `redis-test-cluster explore --exec`: explore() for a program in any language. A run fails when the program does. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { stripVTControlCharacters } from 'node:util';
import { type FieldSchemas, list, metadataOf, nonEmpty, oneOf, optional, text } from '../api/schema.js';
import { isInProcessOnly } from '../api/schema-walk.js';
import { sentinelOptions, startOptions } from '../api/start-options.js';
import { configWithPassword } from '../base/password-option.js';
import { ExplorationFailure } from '../explore/exploration-failure.js';
import { exploreOptionSchemas, resolveExploreOptions } from '../explore/explore-options.js';
import { FAULT_NAMES } from '../explore/faults.js';
import { EXPLORE_FAULT_KINDS } from '../explore/schedule.js';
import type { ScenarioTools } from '../explore/types.js';
import type { ClusterOptions } from '../kit/start/cluster-options.js';
import { UsageError } from './command-line-error.js';
import { execEnvironmentOf, writeCaFile } from './exec.js';
import { ExitWatcher } from './exit-watcher.js';
import { quoteUnexpectedArgument, splitFlags } from './flags.js';
import { signalTree } from './process-tree.js';
import { flagValues } from './start-arguments.js';
import { flagTable } from './usage.js';

/** As for `start --hazards`: the program passes, but the check found something. */
const PROBLEMS_FOUND = 3;
const KEPT_CHARACTERS = 64 * 1024;
const SHOWN_LINES = 15;
/** A background process that the program left behind can keep its output open. */
const OUTPUT_GRACE_MS = 500;

function ownFlags(): FieldSchemas {
  const options = exploreOptionSchemas();
  return {
    exec: optional(
      text(),
      'The shell command to test. It gets the variables of start --exec, such as REDIS_URL, REDIS_CLUSTER_NODES or REDIS_SENTINELS.',
    ),
    ...options,
    ...sentinelOptions(),
    faults: optional(
      nonEmpty(oneOf('all', 'latest', ...FAULT_NAMES)),
      `${metadataOf(options.faults).about} Separate them with commas: ${EXPLORE_FAULT_KINDS.join(', ')}, or all.`,
    ),
    accept: optional(
      list(text()),
      `${metadataOf(options.accept).about} Separate them with commas: cause, cause:COMMAND or cause:COMMAND:key. With cause@id, only that failure matches, and with cause@id+fault+fault only under those faults. With cause:COMMAND+only:key|key, the command may use no other key.`,
    ),
  };
}

function help(): string {
  return `Usage: redis-test-cluster explore --exec 'pytest test_charge.py' [options]

Runs the command on a new cluster for each Redis command that it sends and each fault that can apply.
To keep faults out of setup and assertions, send GET explore:start and GET explore:stop around the code under test.

${flagTable(ownFlags(), false)}

The cluster takes the options of start, such as --masters, --replicas, --version, --config and --report.
Exit code: 0 if nothing was found, ${PROBLEMS_FOUND} with findings, 1 if the command fails without faults or sends nothing,
if no fault was tried, if a default limit ends the search, or if --require-complete finds a gap.
`;
}

/** @returns the exit code. */
export async function exploreCommand(args: readonly string[]): Promise<number> {
  if (args.includes('--help') || args.includes('-h')) {
    process.stdout.write(help());
    return 0;
  }
  const { command, options } = parse(args);
  const { exploreCodeUnderTest } = await import('../explore/exploration.js');
  const interruption = new AbortController();
  const plan = resolveExploreOptions({ ...options, signal: interruption.signal }, true);
  const exitWatcher = new ExitWatcher(true);
  exitWatcher.onEnding(({ reason }) => interruption.abort(reason === 'parent' ? 'SIGTERM' : reason));
  try {
    const { summary } = await exploreCodeUnderTest(plan, {
      isProgram: true,
      run: async (handle, { defer }) => {
        const { address } = await handle.openControl();
        const environment = execEnvironmentOf(handle, address, configWithPassword(options as ClusterOptions));
        await runProgram(command, { ...environment, REDIS_CA_FILE: writeCaFile(handle, defer) }, defer);
      },
    });
    process.stdout.write(`explore found no problems. ${summary}\n`);
    return 0;
  } catch (error) {
    if (interruption.signal.aborted)
      return 128 + constants.signals[interruption.signal.reason as NodeJS.Signals];
    if (!(error instanceof ExplorationFailure) || error.reason !== 'findings') throw error;
    process.stdout.write(`${error.message}\n`);
    return PROBLEMS_FOUND;
  } finally {
    exitWatcher.forget();
  }
}

function parse(args: readonly string[]): {
  readonly command: string;
  readonly options: Record<string, unknown>;
} {
  const entries = {
    ...Object.fromEntries(Object.entries(startOptions()).filter(([, schema]) => !isInProcessOnly(schema))),
    ...ownFlags(),
  };
  const {
    words: [stray],
    flags,
  } = splitFlags('explore', args, entries);
  const { exec, accept = [], ...options } = flagValues('explore', entries, flags);
  if (typeof exec !== 'string' || exec.trim() === '' || stray !== undefined)
    throw new UsageError(
      `explore needs one quoted command, as in: explore --exec 'pytest test_charge.py'${stray === undefined ? '' : `; got ${quoteUnexpectedArgument(stray.text, args)}`}`,
    );
  return {
    command: exec,
    options: {
      ...options,
      accept: (accept as string[]).map(acceptedOf),
    },
  };
}

/** resolveExploreOptions() checks the result. */
function acceptedOf(given: string): object {
  const [start = '', word = '', ...key] = given.split(':');
  const command = word.replace(/\+only$/, '');
  const [named = '', ...faults] = start.split('+');
  const [cause, failure] = named.split('@');
  return {
    cause,
    ...(failure !== undefined && { failure }),
    ...(faults.length > 0 && { faults }),
    ...(command && { command }),
    ...(key.length > 0 && (command === word ? { key: key.join(':') } : { keys: key.join(':').split('|') })),
  };
}

async function runProgram(
  command: string,
  environment: NodeJS.ProcessEnv,
  defer: ScenarioTools['defer'],
): Promise<void> {
  const child = spawn(command, {
    shell: true,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, ...environment },
  });
  const streams = [child.stdout, child.stderr];
  let output = '';
  for (const stream of streams)
    stream.setEncoding('utf8').on('data', (chunk: string) => {
      output = (output + chunk).slice(-KEPT_CHARACTERS);
    });
  child.once('exit', () =>
    setTimeout(() => streams.map((stream) => stream.destroy()), OUTPUT_GRACE_MS).unref(),
  );
  defer(() => {
    if (child.pid !== undefined && child.exitCode === null && child.signalCode === null)
      signalTree(child.pid, 'SIGKILL');
  });
  const [code, signal] = await once(child, 'close');
  if (code === 0) return;
  const lines = output.split('\n').filter((line) => line.trim() !== '' && !/^\s+at /.test(line));
  const ending = code === null ? `was killed by ${signal}` : `exited with code ${code}`;
  const error = new Error([`the program ${ending}`, ...lines.slice(-SHOWN_LINES)].join('\n'));
  throw Object.defineProperty(error, 'programOutput', { value: stripVTControlCharacters(output) });
}

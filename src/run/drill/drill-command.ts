/**
 * Implements `redis-test-cluster drill`. Each outage gets new nodes and a new start of the application. Each job
 * has a process of its own, because a launcher's redirects and clock belong to its whole process.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { CommandLineError } from '../../cli/command-line-error.js';
import { ExitWatcher } from '../../cli/exit-watcher.js';
import { HAZARDS_EXIT_CODE } from '../../cli/start.js';
import { rootSeed } from '../../kit/testkit/repeat/default-seed.js';
import { assertCanLaunch } from '../launcher/run.js';
import { drillFlags, parseDrillArguments } from './arguments.js';
import { OUTAGE_PROCESS_FLAG } from './messages.js';
import { OutageSeries } from './outage-series.js';
import { planOutages, readSetup } from './plan.js';
import { formatFindings, formatResult, hasRecovered } from './table.js';

/** Executes `redis-test-cluster drill`, and returns its exit code. */
export async function drillCommand(args: readonly string[]): Promise<number> {
  if (args[0] === OUTAGE_PROCESS_FLAG && process.send !== undefined)
    return await (await import('./outage-process.js')).serveOutages();
  const own = args.includes('--') ? args.slice(0, args.indexOf('--')) : args;
  if (own.includes('--help') || own.includes('-h')) return await help();
  const given = parseDrillArguments(args);
  assertCanLaunch('drill');
  const { options, composition } = await readSetup(given);
  const plan = planOutages(options, given.outages);
  const { report, verbose } = given.run;
  if (report !== undefined) createFolder(report);
  // Write errors, such as EPIPE after `| head`, must not leave the application running.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  const ofCompose = verbose ? composition?.report : composition?.warnings;
  if (ofCompose) process.stderr.write(`redis-test-cluster: ${ofCompose}\n`);

  const series = new OutageSeries(args, given, plan);
  const exitWatcher = new ExitWatcher(true);
  exitWatcher.onEnding(({ reason }) => series.abort({ signal: reason === 'parent' ? 'SIGTERM' : reason }));
  await series.run().finally(() => exitWatcher.forget());
  const { rows, ending } = series;
  if (ending !== null) {
    for (const finding of formatFindings(rows)) process.stderr.write(`\n${finding}\n`);
    if ('signal' in ending) return 128 + constants.signals[ending.signal];
    throw new CommandLineError(ending.refusal);
  }
  const passed = rows.every(hasRecovered);
  const json = `${JSON.stringify({ passed, seed: rootSeed(), uses: series.useNames, outages: rows }, null, 2)}\n`;
  if (report !== undefined) writeFileSync(join(report, 'drill.json'), json);
  process.stdout.write(given.isJson ? json : `\n${formatResult(rows, report)}\n`);
  return passed ? 0 : HAZARDS_EXIT_CODE;
}

function createFolder(folder: string): void {
  try {
    mkdirSync(folder, { recursive: true });
  } catch (cause) {
    const problem = `--report needs a folder that can be written to: ${(cause as Error).message}`;
    throw new CommandLineError(problem, { cause });
  }
}

async function help(): Promise<number> {
  const { flagTable } = await import('../../cli/usage.js');
  process.stdout.write(`Usage: redis-test-cluster drill --url <request> [options] -- <command> [arguments]

Shows whether an application survives Redis's outages. For each outage, it starts the nodes and the command, such as
npm start, and repeats the requests. They really run, against the application's own database. The nodes are set in
"redisTestCluster" in package.json, or by --compose.

Exit code 0: the application has recovered from every outage. 3: it has not. 1: the drill could not run.

${flagTable(drillFlags(), false)}
`);
  return 0;
}

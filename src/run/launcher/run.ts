/**
 * Implements `redis-test-cluster run -- npm test`, which runs any suite on built-in nodes and skips idle
 * time.
 */

import { launchers } from '../../api/launcher.js';
import { RedisTestClusterError } from '../../base/error.js';
import { readSeedVariable } from '../../base/seed-variable.js';
import { resolveStrict, STRICT_VARIABLE } from '../../base/strict.js';
import { ExitWatcher } from '../../cli/exit-watcher.js';
import { HAZARDS_EXIT_CODE, reportHazards } from '../../cli/start.js';
import { PRELOAD_PATH } from '../../interception/processes/preload.js';
import { writeReport } from '../../kit/report/failure-report.js';
import type { SetupOptions } from '../../project/options.js';
import { parseRunArguments, type RunArguments, runFlags } from './arguments.js';
import { LauncherRun } from './launcher-run.js';
import { resolveRunOptions } from './options.js';
import { RunSummary } from './summary.js';

/** Executes `redis-test-cluster run`, and returns its exit code. */
export async function runCommand(args: readonly string[]): Promise<number> {
  const own = args.includes('--') ? args.slice(0, args.indexOf('--')) : args;
  if (own.includes('--help') || own.includes('-h')) return await help();
  const given = parseRunArguments(args);
  assertCanLaunch('run');
  // The replay variable is validated now, because the nodes that read it may start only at their first use.
  readSeedVariable();
  const composition =
    given.compose === undefined
      ? undefined
      : await (await import('../stand-ins/compose/compose.js')).readCompose(given.compose);
  const options = resolveRunOptions(given, composition);
  const strict = given.strict ?? options.strict;
  // `strict` is set in the environment, so that it also applies to nodes that the command starts itself.
  if (strict !== undefined) process.env[STRICT_VARIABLE] = strict ? '1' : '0';
  // Write errors, such as EPIPE after `| head`, must not stop the nodes or change the exit code.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  const summary = new RunSummary((text) => process.stderr.write(text));
  const maySkip =
    !given.realTime && options.virtualTime !== false && options.outsidePeers !== 'always-real-time';
  const ofCompose = given.verbose ? composition?.report : composition?.warnings;
  if (ofCompose && !given.quiet) summary.notice(ofCompose);
  if (given.explore !== null)
    return await (await import('./explore.js')).exploreRuns(given, given.explore, options, maySkip);
  const tree = new LauncherRun(options, summary);
  const exitWatcher = new ExitWatcher(true);
  try {
    await tree.start(maySkip);
    if (given.hazards) await tree.standIns.recordHazards();
    noteOptions(summary, options, maySkip && !tree.nodes.services.skips);
    const { code, realMs } = await tree.run(given.command, exitWatcher);
    if (!given.quiet || code !== 0) summary.print(realMs, code !== 0, given.verbose);
    if (given.verbose || code !== 0) {
      if (code !== 0 && composition === undefined) summary.noteUnannouncedSeed(options);
      // Print what is still missing of the report on the Compose services. Normally that is the details, and
      // with --quiet it is the whole report. With --verbose the report was printed at the start, and notice()
      // does not repeat it.
      const unsaid = given.verbose || given.quiet ? composition?.report : composition?.details;
      for (const text of [tree.standIns.usage, composition?.usage, unsaid]) if (text) summary.notice(text);
    }
    const exitCode = await conclude(tree, given, code, summary);
    const isSeeded =
      maySkip || resolveStrict() || tree.nodes.handles.some(({ kit }) => kit.startContext.strict);
    if (exitCode !== 0 && isSeeded) summary.noteRandomSeed(tree.hasHadClient);
    // The advice is printed last, so that the setting to paste ends the output.
    const hasAdvised = await tree.advise(given, code !== 0, composition);
    if (!tree.hasHadClient && !hasAdvised) summary.noteUnusedNodes();
    return exitCode;
  } finally {
    exitWatcher.forget();
    await tree.close();
  }
}

export function assertCanLaunch(command: 'run' | 'drill'): void {
  if (launchers.length > 0)
    throw new RedisTestClusterError(
      'IN_USE',
      `${command}: this process is part of another redis-test-cluster run, which has the nodes and the clock already. Use only one of the two.`,
    );
  if (
    PRELOAD_PATH === null ||
    process.versions['bun'] !== undefined ||
    process.versions['deno'] !== undefined
  )
    throw new RedisTestClusterError(
      'UNSUPPORTED',
      `${command}: it needs Node.js and the installed package, because every process loads a file of it. Start it with npx redis-test-cluster ${command}.`,
    );
}

function noteOptions(summary: RunSummary, { betweenTests }: SetupOptions, hasEngine: boolean): void {
  if (hasEngine)
    summary.notice('No time is skipped, because the nodes are real servers (the option engine).');
  if (betweenTests === 'flush' || betweenTests === 'reset' || betweenTests === 'rollback')
    summary.notice(
      `betweenTests: '${betweenTests}' applies only to files that use the setup entry. The launcher knows no tests, so its data stays.`,
    );
}

/** Writes the reports and lists the hazards. @returns the launcher's exit code. */
async function conclude(
  { nodes, standIns }: LauncherRun,
  { hazards, isUnaccepted }: RunArguments,
  code: number,
  summary: RunSummary,
): Promise<number> {
  let hasHazards = false;
  for (const handle of nodes.handles) {
    const ofStandIns = handle === nodes.handles[0] ? standIns.hazards : [];
    const hasOwn = reportHazards(handle, { cluster: nodes.optionsOf(handle), isUnaccepted }, ofStandIns);
    hasHazards ||= hasOwn;
    if ((code === 0 && !hasOwn) || handle.kit.isStopped) continue;
    const failure =
      code === 0 ? 'Clients have caused cluster hazards.' : `The command has exited with ${code}.`;
    const text = await writeReport(handle, failure).then(
      (file) => file && `report: ${file}`,
      (error: Error) => error.message,
    );
    if (text) summary.notice(text);
  }
  if (hazards) summary.noteUncheckedNodes();
  return hasHazards && code === 0 ? HAZARDS_EXIT_CODE : code;
}

async function help(): Promise<number> {
  const { flagTable } = await import('../../cli/usage.js');
  process.stdout.write(`Usage: redis-test-cluster run [options] -- <command> [arguments]

Runs a command, such as npm test, with built-in nodes at the usual addresses of Redis. Whenever all its Node.js processes
are idle, the clock skips to the next timer. The nodes and further addresses are set in "redisTestCluster" in package.json.

${flagTable(runFlags(), false)}
`);
  return 0;
}

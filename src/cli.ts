#!/usr/bin/env node
/** The command line. Each command loads what it needs when it is asked for: a server begins sooner without the test kit. */
import { RedisTestClusterError } from './base/error.js';
import { CommandLineError, UsageError } from './command-line/command-line-error.js';
import { USAGE } from './command-line/usage.js';
import { DEFAULT_VERSION, isRedisVersion, REDIS_VERSIONS } from './releases/releases.js';

async function main([verb, ...args]: readonly string[]): Promise<number> {
  if (verb === 'server') return await server(args);
  if (verb === undefined) {
    process.stdout.write(USAGE);
    return 2;
  }
  if (verb === '--version' && args.length === 0) {
    const { packageVersion } = await import('./io/package-files.js');
    process.stdout.write(`${packageVersion()}\n`);
    return 0;
  }
  if (verb === 'help' || verb === '--help' || verb === '-h') {
    process.stdout.write(USAGE);
    return 0;
  }
  // Options may stand before the word.
  if (verb === 'start' || verb.startsWith('-')) {
    const all = [verb, ...args];
    if (all.includes('--help') || all.includes('-h')) {
      process.stdout.write(USAGE);
      return 0;
    }
    const at = all.indexOf('start');
    if (at < 0) throw new UsageError(`what to do comes first, as in: redis-test-cluster start 3 1`);
    const { start } = await import('./command-line/start.js');
    return await start(all.toSpliced(at, 1));
  }
  const { callVerb } = await import('./command-line/verb.js');
  return await callVerb(verb, args);
}

/** Never in company: a node that is a process ends it. */
async function server(argv: readonly string[]): Promise<number> {
  const version = process.env['REDIS_TEST_CLUSTER_VERSION'] ?? DEFAULT_VERSION;
  if (!isRedisVersion(version))
    throw new RedisTestClusterError(
      'INVALID_ARGUMENT',
      `REDIS_TEST_CLUSTER_VERSION must be one of ${REDIS_VERSIONS.join(', ')}, got '${version}'`,
    );
  const { runServer } = await import('./io/server/run-server.js');
  process.exit(await runServer(argv, version));
}

main(process.argv.slice(2)).then(
  (code) => {
    process.exitCode = code;
  },
  (error: unknown) => {
    const isPlain =
      error instanceof RedisTestClusterError ||
      error instanceof CommandLineError ||
      (error as NodeJS.ErrnoException).code?.startsWith('ERR_PARSE_ARGS') === true;
    process.stderr.write(`${isPlain ? (error as Error).message : String((error as Error).stack)}\n`);
    process.exitCode = error instanceof UsageError ? 2 : 1;
  },
);

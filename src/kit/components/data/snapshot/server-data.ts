/** Snapshots of real servers: pipelined commands, to all masters at once. */

import type { BufferReply, CommandArgument } from '../../../../api/types/nodes.js';
import type { ClusterSnapshot } from '../../../../api/types/snapshot.js';
import { RedisTestClusterError } from '../../../../base/error.js';
import { valueLimitsOf } from '../../../../server/commands/value-limits.js';
import { Config } from '../../../../server/config/config.js';
import type { ClockController } from '../../../../server/io/clock-controller.js';
import type { StoredValue } from '../../../../server/keyspace/values/stored-value.js';
import { modulesOf } from '../../../../server/modules/index.js';
import { createDumpPayload, versionOfPayload } from '../../../../server/rdb/dump-payload.js';
import { readFunctionPayload } from '../../../../server/rdb/function-payload.js';
import { RDB_TYPE, type ValueLimits } from '../../../../server/rdb/value-codec.js';
import { byteStringToBytes } from '../../../../server/resp/byte-string.js';
import { CommandClient } from '../../nodes/command-client.js';
import type { TestNode } from '../../nodes/test-node.js';
import { scanKeys } from '../scan-keys.js';
import { assembleSnapshot, type DumpedKey, libraryPayload, type MasterDump } from './assemble.js';
import { missingDatabaseAdvice } from './format.js';
import type { DataMasters } from './masters.js';
import { planRestore, type RestorePlan, type RestoreTarget } from './plan.js';
import { decodePayload, hasTimestamps } from './values.js';

type Command = readonly CommandArgument[];

/** The number of keys or commands per round trip. */
const BATCH = 2000;
const LACKS_DATABASE = /SELECT is not allowed in cluster mode|DB index is out of range/;
/**
 * The flush is synchronous, because memory that is freed in the background, as Valkey does by default, still
 * counts against maxmemory.
 */
const FLUSH: Command = ['FLUSHALL', 'SYNC'];

export class RealServerSnapshots {
  readonly #masters: DataMasters;
  readonly #clockController: ClockController;

  constructor(masters: DataMasters, clockController: ClockController) {
    this.#masters = masters;
    this.#clockController = clockController;
  }

  async snapshot(call = 'snapshot()'): Promise<ClusterSnapshot> {
    try {
      return assembleSnapshot(this.#masters, await this.#onEach((client, node) => this.#dump(client, node)));
    } catch (error) {
      throw explained(call, error, 'Nothing was changed.');
    }
  }

  /**
   * Restores a snapshot. A server can refuse any write, so the previous data is saved first, and put back on
   * failure.
   */
  async restore(saved: ClusterSnapshot): Promise<void> {
    const previous = await this.snapshot('restore()');
    let plans: readonly RestorePlan[];
    try {
      plans = await this.#plan(saved);
      await this.#onEach((client, _node, index) => this.#dryRun(client, plans[index] as RestorePlan));
    } catch (error) {
      const advice = LACKS_DATABASE.test(String(error)) ? missingDatabaseAdvice(saved) : '';
      throw explained('restore()', error, `Nothing was changed.${advice}`);
    }
    try {
      await this.#write(plans);
    } catch (error) {
      const outcome = await this.#plan(previous)
        .then((undo) => this.#write(undo))
        .then(
          () => 'The previous data was put back.',
          (cause: Error) =>
            `The previous data could not be put back (${cause.message}), so the data is incomplete.`,
        );
      throw explained('restore()', error, outcome);
    }
  }

  async #plan(saved: ClusterSnapshot): Promise<RestorePlan[]> {
    return planRestore(saved, this.#masters, await this.#onEach(targetOf));
  }

  async #dump(client: CommandClient, node: TestNode): Promise<MasterDump> {
    const [info, functions] = await client.runAllForBytes([
      ['INFO', 'keyspace'],
      ['FUNCTION', 'DUMP'],
    ]);
    const keys: DumpedKey[] = [];
    for (const [, digits] of String(info).matchAll(/^db(\d+):/gm)) {
      const db = Number(digits);
      if (db !== 0) await client.run(['SELECT', db]);
      const names = (await scan(client)).filter((name) => this.#masters.serves(node, name));
      for (let first = 0; first < names.length; first += BATCH)
        keys.push(...(await this.#dumpKeys(client, node, db, names.slice(first, first + BATCH))));
    }
    return { node, keys, libraries: [...readFunctionPayload(functions as Buffer)] };
  }

  async #dumpKeys(
    client: CommandClient,
    node: TestNode,
    db: number,
    names: readonly string[],
  ): Promise<DumpedKey[]> {
    const commands = names.flatMap((name) => [
      ...this.#onKey(node, 'DUMP', name),
      ...this.#onKey(node, 'PTTL', name),
    ]);
    const [time, ...all] = await client.runAllForBytes([['TIME'], ...commands]);
    const replies = all.filter((_, index) => commands[index]?.[0] !== 'ASKING');
    const limits = limitsOf(node);
    return names.flatMap((name, index) => {
      const [payload, ttlMs] = [replies[2 * index], Number(replies[2 * index + 1])];
      // The key expired or was deleted since the scan.
      if (!Buffer.isBuffer(payload) || ttlMs === -2) return [];
      const value = payload[0] === RDB_TYPE.string ? null : decodePayload(payload, limits);
      const atMs = value !== null && hasTimestamps(value) ? millisecondsOf(time) : null;
      return [{ db, name, value: payload.toString('base64'), ttlMs: ttlMs < 0 ? null : ttlMs, atMs }];
    });
  }

  /**
   * Does a dry run of the restore. A server checks permissions, its role and its state when it queues a
   * command, so a discarded transaction shows what it refuses.
   */
  async #dryRun(client: CommandClient, plan: RestorePlan): Promise<void> {
    const selects = [...plan.databases.keys()].filter((db) => db !== 0).map((db) => ['SELECT', db]);
    const name = [...plan.databases.values()][0]?.[0]?.name;
    // MULTI must succeed before the writes are sent, because they would otherwise be executed.
    await client.runAll([
      ...selects,
      ...(name === undefined ? [] : this.#onKey(plan.node, 'EXISTS', name)),
      ['MULTI'],
    ]);
    const restore =
      name !== undefined && this.#masters.owns(plan.node, name)
        ? this.#onKey(plan.node, 'RESTORE', name, 0, '')
        : [];
    await client.runAll([FLUSH, functionsOf(plan), ...restore, ...definitionsOf(plan), ['DISCARD']]);
  }

  async #write(plans: readonly RestorePlan[]): Promise<void> {
    await this.#onEach(async (client, node, index) => {
      const plan = plans[index] as RestorePlan;
      const evictedBefore = await evictedKeys(client);
      let commands: Command[] = [FLUSH, functionsOf(plan)];
      for (const [db, keys] of [...plan.databases].sort(([one], [other]) => one - other)) {
        if (db !== 0) commands.push(['SELECT', db]);
        for (const { name, value, ttlMs } of keys) {
          const payload = Buffer.isBuffer(value)
            ? value
            : createDumpPayload(value as StoredValue, plan.rdbVersion);
          commands.push(...this.#onKey(node, 'RESTORE', name, BigInt(ttlMs ?? 0), payload, 'REPLACE'));
          if (commands.length < BATCH) continue;
          await client.runAll(commands);
          commands = [];
        }
      }
      if (commands.length > 0) await client.runAll(commands);
      if ((await evictedKeys(client)) !== evictedBefore)
        throw new RedisTestClusterError('COMMAND_FAILED', 'OOM the keys do not fit maxmemory', {
          node: node.name,
        });
    });
    // The search indexes come last: a real master passes them on to the others, so all must have been
    // flushed.
    const definitions = definitionsOf(plans[0] as RestorePlan);
    if (definitions.length > 0)
      await this.#onEach((client, _node, index) => client.runAll(index === 0 ? definitions : [['PING']]));
  }

  #onKey(node: TestNode, command: string, name: string, ...rest: Command): Command[] {
    const own = [command, byteStringToBytes(name), ...rest];
    return this.#masters.owns(node, name) ? [own] : [['ASKING'], own];
  }

  /** Works on a new connection to each master, and waits for all of them even if one fails. */
  async #onEach<Result>(
    work: (client: CommandClient, node: TestNode, index: number) => Promise<Result>,
  ): Promise<Result[]> {
    const running = this.#masters.nodes.map((node, index) => {
      const client = new CommandClient(node.backendNode, this.#clockController, { isOperator: true });
      return work(client, node, index).finally(() => client.close());
    });
    await Promise.allSettled(running);
    return await Promise.all(running);
  }
}

/**
 * Reads a real server's time and RDB version. The RDB version is read from a payload, as the server may be of
 * a release that we do not know.
 */
async function targetOf(client: CommandClient, node: TestNode): Promise<RestoreTarget> {
  const [time, functions] = await client.runAllForBytes([['TIME'], ['FUNCTION', 'DUMP']]);
  const rdbVersion = versionOfPayload(functions as Buffer);
  return { node, rdbVersion, nowMs: millisecondsOf(time), limits: limitsOf(node), takesPayloads: true };
}

async function scan(client: CommandClient): Promise<string[]> {
  const names = new Set<string>();
  const run = async (command: Command) => (await client.runAllForBytes([command]))[0] as BufferReply;
  for await (const found of scanKeys(run, '*')) for (const name of found) names.add(name);
  return [...names];
}

async function evictedKeys(client: CommandClient): Promise<string | undefined> {
  return /^evicted_keys:(\d+)/m.exec(String(await client.run(['INFO', 'stats'])))?.[1];
}

function definitionsOf({ definitions }: RestorePlan): Command[] {
  return definitions.map((argv) => argv.map(byteStringToBytes));
}

function functionsOf({ libraries }: RestorePlan): Command {
  return libraries.length === 0
    ? ['FUNCTION', 'FLUSH']
    : ['FUNCTION', 'RESTORE', libraryPayload(libraries), 'FLUSH'];
}

/**
 * The default encoding limits of a release. They suffice, because the server applies its own limits when it
 * loads a payload.
 */
function limitsOf({ version }: TestNode): ValueLimits {
  return valueLimitsOf({
    version,
    config: new Config({}, version),
    commands: { modules: modulesOf(version) },
  });
}

function millisecondsOf(time: BufferReply | undefined): number {
  const [seconds, microseconds] = time as [Buffer, Buffer];
  return Number(seconds) * 1000 + Math.floor(Number(microseconds) / 1000);
}

/** Adds the call and the outcome to the error reply of a server. */
function explained(call: string, cause: unknown, outcome: string): unknown {
  if (!(cause instanceof RedisTestClusterError) || cause.node === undefined) return cause;
  const { code, node, command, message } = cause;
  return new RedisTestClusterError(
    code,
    `${call}: ${node} refuses: ${message.replace(/\.$/, '')}. ${outcome}`,
    {
      cause,
      node,
      ...(command !== undefined && { command }),
    },
  );
}

/** restore(snapshot()) gives back everything, or changes nothing and says why. */
import assert from 'node:assert/strict';
import { createDumpPayload } from '../../src/server/rdb/dump-payload.js';
import { releaseOf } from '../../src/server/releases/releases.js';
import { readKeys, readLibraries } from './data.js';
import { hasDatabases, start } from './run.js';

const LACKS_FEATURE = /does not support|has keys in database/;

export function snapshotLaw(run) {
  const { handle } = run;
  /** The model: what clients could read when each snapshot was taken. */
  const contents = new Map();
  const read = async () => {
    if (!run.isResponsive || migratesDisputedSlot(handle)) return null;
    try {
      const keys = await readKeys(handle, run.keys);
      return (
        keys && {
          keys,
          libraries: await readLibraries(handle),
          slots: handle.nodes.map(({ slots }) => slots).join(' '),
        }
      );
    } catch {
      // A slot has no master, or its master is down or loading.
      return null;
    }
  };

  async function snapshot(next) {
    const content = await read();
    const before = stored(handle.nodes);
    const outcome = await next();
    assert.deepEqual(stored(handle.nodes), before, 'snapshot() changed the data');
    if (outcome.error)
      assert(!isHealthy(run), `snapshot() of a healthy deployment failed: ${outcome.error.message}`);
    else {
      assert(!hasDeadOwner(handle), 'snapshot() left out the keys of a dead master');
      contents.set(run.snapshots.at(-1), content);
    }
    return outcome;
  }

  async function restore(step, next) {
    const expected = contents.get(run.resolve(step.params.saved));
    const [before, wasHealthy] = [stored(handle.nodes), isHealthy(run)];
    const outcome = await next();
    if (outcome.error) {
      assert.deepEqual(stored(handle.nodes), before, 'a refused restore() changed the data');
      if (wasHealthy)
        assert.match(outcome.error.message, new RegExp(`${LACKS_FEATURE.source}|OOM|NOREPLICAS`));
      return outcome;
    }
    const actual = expected && (await read());
    if (!actual) return outcome;
    assert.deepEqual(actual.keys, expected.keys, 'restore() did not give back the keys');
    if (actual.slots === expected.slots)
      assert.deepEqual(actual.libraries, expected.libraries, 'restore() did not give back the functions');
    for (const node of wasHealthy ? handle.nodes.filter(({ master }) => master !== null) : [])
      assert.deepEqual(names(node), names(node.master), 'a replica differs after restore()');
    return outcome;
  }

  async function copyTo(version: string) {
    const expected = await read();
    const saved = expected && (await handle.snapshot().catch(() => null));
    if (!saved) return {};
    const setup = {
      topology: ['cluster', 'standalone', 'cluster', 'sentinel'][run.keys.size % 4],
      version,
      clock: 'manual',
      seed: 1,
      masters: 2,
      replicas: 0,
    };
    const other = await start(setup, { startTime: Date.UTC(2040, 0) });
    try {
      const error = await other.restore(JSON.parse(JSON.stringify(saved))).catch((thrown) => thrown);
      const keys = [...run.keys].filter((key) => key.startsWith('0 ') || hasDatabases(setup));
      if (error) assert.match(error.message, LACKS_FEATURE);
      assert.deepEqual(
        await readKeys(other, keys),
        error ? {} : expected.keys,
        `restore() on ${version} did not give back the keys`,
      );
    } finally {
      await other.stop();
    }
    return {};
  }

  return async (step, next) => {
    if (step.copyTo === undefined && step.call !== 'snapshot' && step.call !== 'restore') return await next();
    // TTLs are compared to the millisecond.
    const flows = handle.kit.clockController.mode !== 'manual';
    if (flows) handle.pause();
    try {
      await handle.advance(0);
      if (step.copyTo !== undefined) return await copyTo(step.copyTo);
      return await (step.call === 'snapshot' ? snapshot(next) : restore(step, next));
    } finally {
      if (flows) handle.resume();
    }
  };
}

function isHealthy({ handle, isResponsive }): boolean {
  const isSettled = ({ isRunning, process }) =>
    isRunning &&
    !process.node.loading &&
    !process.node.slotMigrations?.isActive &&
    !process.node.cluster?.state.slots.migratingTo.size;
  return (
    isResponsive &&
    handle.faults.length === 0 &&
    handle.problem('ok') === null &&
    handle.nodes.every(isSettled)
  );
}

/**
 * Whether several nodes claim a migrating slot. It then depends on the node whether a client is redirected to the
 * keys that have moved.
 */
function migratesDisputedSlot({ nodes }): boolean {
  const claimants = (slot) =>
    nodes.filter(({ slots }) => slots.some(([first, last]) => first <= slot && slot <= last));
  return nodes
    .filter(({ isRunning }) => isRunning)
    .flatMap(({ process }) => [...(process.node.cluster?.state.slots.migratingTo.keys() ?? [])])
    .some((slot) => claimants(slot).length > 1);
}

function hasDeadOwner(handle): boolean {
  return handle.nodes.some(
    (node) => !node.isRunning && node.slots.some(([first]) => handle.kit.nodes.nodeForSlot(first) === node),
  );
}

/** Reads the keys from the nodes' memory, because a refusal also has to be checked on nodes that do not answer. */
function stored(nodes) {
  return nodes
    .filter(({ isRunning }) => isRunning)
    .map(({ process: { node } }) => [
      node.functions.codes,
      node.keyspace.databases.map((db) =>
        [...db.entries()].map(([key, value]) => [
          key,
          db.expiresAtMs(key),
          createDumpPayload(value, releaseOf(node.version).rdbVersion, false),
        ]),
      ),
    ]);
}

function names({ process: { node } }) {
  return [
    node.functions.codes,
    node.keyspace.databases
      .flatMap((db) => [...db.keys()].map((key) => `${db.index} ${key} ${db.expiresAtMs(key)}`))
      .sort(),
  ];
}

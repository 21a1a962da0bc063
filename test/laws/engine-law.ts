/** The law of engines: a step has the same visible result as on built-in nodes, or it is refused and changes nothing. */
import assert from 'node:assert/strict';
import { readKeys } from './data.js';
import { ScenarioRun, start } from './run.js';

/** Real time in which both sides must reach the same state. It covers a failover. */
const CONVERGENCE_MS = 25_000;
/** The default directives of an engine, which both sides get. */
const TIMING = { 'repl-diskless-sync-delay': 0, 'repl-ping-replica-period': 1 };
/** Calls whose result does not depend on ids, ports, or the moment at which they run. */
const COMPARED =
  /^(?:node\.command|(?:node\.)?(?:push|resetConnections)|nodeForKey|nodeForSlot|addNode|snapshot)$/;

/** @returns how many steps were compared, and how many the engine refused. */
export async function checkOnEngine({ setup, steps }, engine: string) {
  await using real = await start(setup, { engine });
  await using builtIn = await start(setup, { engine: 'built-in' }, TIMING);
  const runs = [new ScenarioRun(real, setup), new ScenarioRun(builtIn, setup)];
  const counts = { compared: 0, refused: 0 };
  try {
    for (const [index, drawn] of steps.entries()) {
      const step = withSameNodes(drawn, runs[0]);
      const where = `step ${index}, ${JSON.stringify(step)}`;
      const outcome = await runs[0].execute(step);
      // Built-in nodes skip a refused step, so the states below are equal only if it changed nothing.
      if (isRefusal(outcome.error)) counts.refused++;
      else {
        const expected = await runs[1].execute(step);
        assertSame(
          visible(outcome, step, real),
          visible(expected, step, builtIn),
          `${where} (${(outcome.error ?? expected.error)?.message.slice(0, 200)})`,
        );
        counts.compared++;
      }
      await comeToRest(runs, step);
      await untilSameState(runs, `${where} (${outcome.error?.code ?? 'succeeded'})`);
    }
    return counts;
  } finally {
    for (const run of runs) run.disconnect();
  }
}

/** A real server hands out no keys while the cluster is down, so snapshot() and restore() refuse then. */
function isRefusal(error): boolean {
  return error?.code === 'UNSUPPORTED' || /CLUSTERDOWN.*Nothing was changed/.test(error?.message);
}

/** A node that is killed during a failover may or may not have been demoted, so "the nth master" could differ. */
function withSameNodes(step, run) {
  return JSON.parse(JSON.stringify(step), (_name, value) =>
    value?.$ === 'master' ? { $: 'node', n: run.handle.nodes.indexOf(run.resolve(value)) } : value,
  );
}

function assertSame(real, builtIn, where: string): void {
  const [one, other] = [real, builtIn].map((value) =>
    JSON.stringify(value).replace(/127\.0\.0\.1:\d+/g, 'node'),
  );
  if (one === other) return;
  const from = Math.max(0, [...one].findIndex((char, index) => char !== other[index]) - 200);
  assert.fail(
    `${where}\n  engine:   ${one.slice(from, from + 400)}\n  built-in: ${other.slice(from, from + 400)}`,
  );
}

function visible({ error, value }, { call }, handle) {
  if (error !== undefined) return { error: error.code ?? error.name };
  if (call !== undefined && !COMPARED.test(call)) return {};
  if (call === 'snapshot') return value.keys.length;
  return handle.nodes.includes(value) ? handle.nodes.indexOf(value) : { value };
}

/** Otherwise the next step would race with a failover or the end of a pause, which take real time on one side. */
async function comeToRest(runs, { call = '', send = [] }) {
  const disturbs =
    /kill|pause$|partition|isolate|blackhole|Messages|restart|dispute/.test(call) ||
    /PAUSE|SLEEP|SHUTDOWN|RESET HARD/.test(send.join(' '));
  const [{ handle: real }, { handle: builtIn }] = runs;
  if (disturbs) await real.runUntil(() => false, { timeout: '9s' });
  if (call !== '' || send.length > 0)
    await Promise.all([real, builtIn].map((handle) => handle.runUntil('ok', { timeout: '4s' })));
}

async function untilSameState(runs, where: string) {
  let states: unknown[] = [];
  const areSame = async () => {
    states = await Promise.all(runs.map(stateOf));
    return JSON.stringify(states[0]) === JSON.stringify(states[1]);
  };
  await runs[0].handle.runUntil(areSame, { timeout: CONVERGENCE_MS });
  assertSame(states[0], states[1], `after ${where}`);
}

async function stateOf(run) {
  const { handle } = run;
  const nodes = handle.nodes.map(({ state, role, slots }) =>
    state === 'running' ? `${role} ${slots}` : state,
  );
  const content = run.isResponsive ? await readKeys(handle, run.keys).catch(({ code }) => code) : null;
  return {
    nodes,
    faults: handle.faults.length,
    data: content?.constructor === Object ? Object.entries(content).map(withoutTimes) : content,
  };
}

/** Each side spends its own time on a step, so only the presence of TTLs is compared. */
function withoutTimes([key, [type, ttl, ...replies]]) {
  if (type === 'hash' && replies[2] !== undefined) replies[2] = replies[2].map(Math.sign);
  if (type === 'stream') for (const entry of replies[1] ?? []) entry.splice(2, 1);
  return [key, type, Math.sign(ttl), replies];
}

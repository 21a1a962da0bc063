/**
 * Runs a scenario and checks all laws (the guarantees of the handle). Each law wraps every step, and looks at the
 * state before and after it.
 */

import assert from 'node:assert/strict';
import fc from 'fast-check';
import { unprefixedMethodName } from '../../src/api/method.js';
import { RedisTestClusterError } from '../../src/index.js';
import { addressLaw } from './address-law.js';
import { PLANTED_SECRET } from './commands.js';
import { dataLaw } from './data-law.js';
import { resetLaw } from './reset-law.js';
import { membersOf, ScenarioRun, start } from './run.js';
import { scenarios } from './scenarios.js';
import { snapshotLaw } from './snapshot-law.js';

/** Every scenario ends with these steps, so that they are tried on each state that a scenario reaches. */
const LAST_STEPS = [
  { call: 'snapshot', params: {} },
  { call: 'advance', params: { duration: 150 } },
  { call: 'restore', params: { saved: { $: 'snapshot', n: 0 } } },
  { call: 'reset', on: 0, params: {} },
];

/** @returns the result of fast-check, with the shrunk counterexample if a law was broken. */
export function checkLaws(parameters: fc.Parameters, restrictions = {}) {
  return fc.check(fc.asyncProperty(scenarios(restrictions), checkScenario), parameters);
}

/** Empty if all laws held. */
export function describeFailure({ failed, counterexample, errorInstance }): string {
  return failed
    ? `${errorInstance?.stack}\nReplay: npm run laws -- --replay '${JSON.stringify(counterexample?.[0]).replaceAll("'", '\\u0027')}'`
    : '';
}

export async function checkScenario({ setup, steps }): Promise<void> {
  const logged: string[] = [];
  const run = new ScenarioRun(await start(setup, { onLog: ({ text }) => logged.push(text) }), setup);
  const laws = [
    callLaw(run),
    secretLaw(run, logged),
    snapshotLaw(run),
    resetLaw(run),
    addressLaw(run),
    dataLaw(run),
  ];
  try {
    for (const step of [...steps, ...LAST_STEPS]) {
      const wrapped = laws.reduce(
        (next, law) => () => law(step, next),
        () => run.execute(step),
      );
      await ends(step.call ?? JSON.stringify(step), wrapped());
    }
    await ends('a command sent before reset()', Promise.all(run.pending));
    const step = steps.find(({ call }) => call !== undefined) ?? LAST_STEPS[3];
    await ends(
      `${step.call} during stop()`,
      Promise.all([callLaw(run)(step, () => run.execute(step)), stopSoon(run.handle, setup.seed % 4)]),
    );
  } finally {
    run.disconnect();
    await ends('stop', run.handle.stop());
  }
}

/** Stops the nodes after some turns of the event loop, as when a test times out in the middle of a call. */
async function stopSoon(handle, turns: number): Promise<void> {
  for (let turn = 0; turn < turns ** 2; turn++) await new Promise(setImmediate);
  await handle.stop();
}

/** Real time for which the process may be idle during a step, and CPU time that a step may use. Neither depends on the load. */
export const LIMITS = { idleMs: 20_000, cpuMs: 30_000 };

async function ends(what: string, work: Promise<unknown>): Promise<void> {
  const [loop, cpu] = [performance.eventLoopUtilization(), process.cpuUsage()];
  let timer: NodeJS.Timeout;
  const hangs = new Promise((_, reject) => {
    timer = setInterval(() => {
      if (
        performance.eventLoopUtilization(loop).idle > LIMITS.idleMs ||
        process.cpuUsage(cpu).user > LIMITS.cpuMs * 1000
      )
        reject(new Error(`${what} does not end`));
    }, 500);
  });
  await Promise.race([work, hangs]).finally(() => clearInterval(timer));
}

/** A call that fails has a code and names the call, and no node has an internal error. */
function callLaw({ handle }) {
  return async (step, next) => {
    const outcome = await next();
    const { error } = outcome;
    if (error !== undefined)
      assert(
        error instanceof RedisTestClusterError && error.code !== 'INTERNAL',
        `${step.call} failed without a code: ${error.stack}`,
      );
    if (error !== undefined && step.call !== undefined && error.command === undefined)
      assert(
        error.message.startsWith(`${unprefixedMethodName(step.call)}(`),
        `the error does not name the call: ${error.message}`,
      );
    const internal = handle.events.find(({ event }) => event.kind === 'internal-error');
    assert(internal === undefined, `internal error: ${internal?.event.message}`);
    return outcome;
  };
}

/** No secret is printed, and users' text stays on its line. */
function secretLaw({ handle, faults }, logged: string[]) {
  const check = (text: string) => {
    assert(
      !text.includes(PLANTED_SECRET),
      `a secret is printed: ${text.split('\n').find((line) => line.includes(PLANTED_SECRET))}`,
    );
    assert(!text.includes('\nforged'), `text left its line: ${text.split('\nforged')[0].slice(-200)}`);
  };
  return async (step, next) => {
    if (step.call === 'reset') {
      const recent = membersOf(handle).flatMap((node) => handle.kit.clients.latestOf(node));
      const hits = faults.flatMap(({ log }) => log);
      check(
        [
          handle.timeline(),
          ...logged.splice(0),
          ...recent.map(({ argv }) => argv),
          ...hits.map((hit) => hit.args ?? hit.summary),
        ].join('\n'),
      );
    }
    const outcome = await next();
    check(outcome.error?.message ?? '');
    return outcome;
  };
}

/** The program of run.sh. It exits with 1 if an outcome differs. */
import { Firewall } from '../comparison/namespace.js';
import { print } from '../comparison/verdicts.js';
import { startBuiltInLab } from './built-in-lab.js';
import { CONNECTION_SCENARIOS } from './connection-scenarios.js';
import type { Lab, Scenario } from './lab.js';
import { POD_SCENARIOS } from './pod-scenarios.js';
import { Names, RealLab } from './real-lab.js';
import { SCENARIOS } from './scenarios.js';

const SEEDS = [1, 2, 3];
/** Starting a hundred servers at once delays the DNS server's answers, which puts Sentinels into TILT. */
const START_GAP_MS = 2000;

const folder = process.env['HOSTNAMES_FOLDER'];
if (folder === undefined)
  throw new Error('Run scripts/long-runs/hostnames/run.sh, which makes the namespaces.');
const [program = 'redis-server', filter = ''] = process.argv.slice(2);
const scenarios = [...SCENARIOS, ...POD_SCENARIOS, ...CONNECTION_SCENARIOS].filter(({ title, isLong }) =>
  isLong === true ? title === filter : title.includes(filter),
);
const site = { program, folder, firewall: new Firewall(), names: new Names(folder) };

async function outcomeOf(scenario: Scenario, lab: Lab, started?: Promise<void>): Promise<string> {
  try {
    await started;
    return JSON.stringify(await lab.play(scenario));
  } catch (error) {
    return String(error);
  } finally {
    await lab.stop();
  }
}

async function realOutcomeOf(scenario: Scenario, number: number, delayMs: number) {
  const lab = new RealLab(`lab${number}.test`, scenario, { ...site, number });
  const outcome = await outcomeOf(
    scenario,
    lab,
    lab.pass(delayMs).then(() => lab.start()),
  );
  return { outcome, hasStalled: lab.events().includes('+tilt') && !scenario.title.includes('hangs') };
}

// The scenarios on real servers mostly wait, so they run together. Running the built-in ones meanwhile would keep the
// DNS server from answering.
const first = await Promise.all(
  scenarios.map((one, index) => realOutcomeOf(one, index, index * START_GAP_MS)),
);
const real: string[] = [];
for (const [index, { outcome, hasStalled }] of first.entries()) {
  const scenario = scenarios[index] as Scenario;
  if (hasStalled)
    print(`repeated alone, because the machine was so busy that a Sentinel entered TILT: ${scenario.title}`);
  real.push(hasStalled ? (await realOutcomeOf(scenario, scenarios.length + index, 0)).outcome : outcome);
}
let agreeing = 0;
for (const [index, scenario] of scenarios.entries()) {
  const ours = new Set<string>();
  for (const seed of SEEDS)
    ours.add(await outcomeOf(scenario, await startBuiltInLab('lab.test', scenario, seed)));
  const isSame = ours.size === 1 && ours.has(real[index] as string);
  agreeing += Number(isSame);
  print(`${isSame ? 'same' : 'DIFFERENT'}: ${scenario.title}\n  real:     ${real[index]}`);
  if (!isSame) for (const outcome of ours) print(`  built-in: ${outcome}`);
}
print(`${agreeing} of ${scenarios.length} scenarios have the same outcome`);
process.exitCode = agreeing === scenarios.length ? 0 : 1;

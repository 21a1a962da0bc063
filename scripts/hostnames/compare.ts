/** The program of run.sh. It exits with 1 if an outcome differs. */
import { startBuiltInLab } from './built-in-lab.js';
import type { Lab } from './lab.js';
import { Names, RealLab } from './real-lab.js';
import { SCENARIOS, type Scenario } from './scenarios.js';

const SEEDS = [1, 2, 3];
/** Starting a hundred servers at once delays the DNS server's answers, which puts Sentinels into TILT. */
const START_GAP_MS = 2000;

const print = (line: string) => process.stdout.write(`${line}\n`);

const folder = process.env['HOSTNAMES_FOLDER'];
if (folder === undefined) throw new Error('Run scripts/hostnames/run.sh, which makes the namespaces.');
const [program = 'redis-server', filter = ''] = process.argv.slice(2);
const scenarios = SCENARIOS.filter(({ title }) => title.includes(filter));
const names = new Names(folder);

async function outcomeOf(scenario: Scenario, lab: Lab, started?: Promise<void>): Promise<string> {
  try {
    await started;
    return JSON.stringify(await scenario.run(lab));
  } catch (error) {
    return String(error);
  } finally {
    await lab.stop();
  }
}

// The real ones mostly wait, so they run together. The built-in ones would keep the DNS server from answering meanwhile.
const real = await Promise.all(
  scenarios.map((scenario, number) => {
    const lab = new RealLab(`lab${number}.test`, scenario, { program, folder, names, number });
    return outcomeOf(
      scenario,
      lab,
      lab.pass(number * START_GAP_MS).then(() => lab.start()),
    );
  }),
);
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

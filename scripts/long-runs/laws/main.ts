/** `npm run laws -- [--runs N] [--seed N] [--topology KIND]` checks the laws on fresh scenarios. `--replay JSON` runs one scenario. */
import { parseArgs } from 'node:util';
import { checkLaws, checkScenario, describeFailure } from '../../../test/laws/check.js';

const print = (line: string) => process.stdout.write(`${line}\n`);
const BATCH = 50;
const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '500' },
    seed: { type: 'string', default: String(Date.now() % 1e9) },
    topology: { type: 'string', multiple: true },
    replay: { type: 'string' },
  },
});

if (values.replay !== undefined) {
  await checkScenario(JSON.parse(values.replay));
  print('The laws hold.');
} else {
  const [runs, first] = [Number(values.runs), Number(values.seed)];
  if (!(Number.isInteger(runs) && runs > 0 && Number.isInteger(first)))
    throw new Error('--runs and --seed must be integers.');
  let [done, failures] = [0, 0];
  for (let seed = first; done < runs; seed++) {
    const result = await checkLaws(
      { seed, numRuns: Math.min(BATCH, runs - done) },
      { topology: values.topology },
    );
    done += result.numRuns;
    if (result.failed) print(`Failure ${++failures} (--seed ${seed}): ${describeFailure(result)}\n`);
  }
  const { user, system } = process.cpuUsage();
  print(
    `${done} scenarios from --seed ${first}: ${failures} failed, ${Math.round((user + system) / 1e6)} s of CPU.`,
  );
  process.exitCode = failures === 0 ? 0 : 1;
}

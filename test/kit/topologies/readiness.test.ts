/** The quick check of waitFor('ok') has to agree with the full search for a problem after every instant. */
import { expect, it } from 'vitest';
import { startStill } from '../testkit/testkit.js';

it("checks 'ok' exactly while partitions and nodes change", async () => {
  const cluster = await startStill({ masters: 5, replicas: 1, nodeTimeout: 1000 });
  const { topology } = cluster.parts;
  const isOk = (): boolean => {
    const problem = topology.problem('ok');
    if (topology.holds?.('ok') !== (problem === null)) expect.fail(`The full search says: ${problem}`);
    return problem === null;
  };
  const expectOutage = async (): Promise<void> => {
    expect(isOk()).toBe(false);
    await cluster.waitFor(isOk);
  };
  const [first, second, third, fourth] = cluster.masters;

  // This partition stays, so that each later step meets a cached result.
  cluster.isolate(first!);
  await expectOutage();
  const partition = cluster.partition([second!, third!]);
  await expectOutage();
  await second!.kill();
  expect(isOk()).toBe(true);
  await second!.restart();
  await cluster.waitFor(isOk);
  partition.heal();
  await expectOutage();
  fourth!.pause();
  await expectOutage();
  fourth!.resume();
  await expectOutage();
  first!.pause();
  expect(isOk()).toBe(true);
  first!.resume();
  expect(isOk()).toBe(true);
});

import { expect, it } from 'vitest';
import { RunSummary } from '../../src/run/launcher/summary.js';

it.each([
  ['docker', 'run --compose'],
  ['docker-compose', 'run --compose'],
  ['ruby', 'REDIS_URL'],
])('the summary says once that run does not cover the program %s, and suggests %s', (name, remedy) => {
  const printed: string[] = [];
  const summary = new RunSummary((text) => printed.push(text));
  summary.onEntry({ kind: 'uncovered', name });
  summary.onEntry({ kind: 'uncovered', name });
  expect(printed).toEqual([expect.stringMatching(`${name} is not covered.*${remedy}`)]);
});

it.each([
  [{ cluster: {}, addresses: ['*:7000'] }, '7000'],
  [{ server: {}, cluster: { addresses: ['127.0.0.1:30001'] } }, '30001'],
  [{ server: {}, cluster: {}, addresses: ['*:7000'] }, undefined],
  [{ cluster: { port: 7000 }, addresses: ['*:7000'] }, undefined],
  [{ cluster: {}, servers: [], addresses: ['*:7000'] }, '7000'],
  [{ cluster: {} }, undefined],
  [{ addresses: ['*:7000'] }, undefined],
])(
  'the summary suggests cluster.port only if a seed address is not one that the cluster announces: %j',
  (options, port) => {
    const printed: string[] = [];
    new RunSummary((text) => printed.push(text)).noteUnannouncedSeed(options);
    expect(/"port": (\d+)/.exec(printed.join())?.[1]).toBe(port);
  },
);

it.each([
  ['redis-server', 'a PATH that lacks the real program'],
  ['valkey-sentinel', 'a PATH that lacks the real program'],
  ['ruby', 'Start it outside the command'],
])('the summary suggests a remedy when the program %s has kept the clock at real speed', (what, remedy) => {
  const printed: string[] = [];
  const summary = new RunSummary((text) => printed.push(text));
  summary.addRealTime({ kind: 'child', what }, 5000);
  summary.print(5000, false, true);
  expect(printed.join()).toContain(remedy);
});

it.each([
  { hasFailed: false, isVerbose: false, lines: 1 },
  { hasFailed: false, isVerbose: true, lines: 2 },
  { hasFailed: true, isVerbose: false, lines: 2 },
])(
  'the summary lists what took real time only after a failure or with --verbose: %j',
  ({ hasFailed, isVerbose, lines }) => {
    const printed: string[] = [];
    const summary = new RunSummary((text) => printed.push(text));
    summary.onEntry({ kind: 'joined' });
    summary.addRealTime({ kind: 'computing', what: '' }, 5000);
    summary.print(5000, hasFailed, isVerbose);
    expect(printed.join('').trim().split('\n')).toHaveLength(lines);
  },
);

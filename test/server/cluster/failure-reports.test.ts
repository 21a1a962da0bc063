// The expected values follow clusterNodeAddFailureReport, clusterNodeDelFailureReport and clusterNodeCleanupFailureReports of
// Redis 7.2.4 and of Valkey 8.0.1, 8.1.1 and 9.1.2.
import { describe, expect, it } from 'vitest';
import {
  addFailureReport,
  countFailureReports,
  deleteFailureReport,
  isOldFailure,
} from '../../../src/server/cluster/failover/failure-reports.js';
import { LoneNode } from './lone-node.js';

describe('a failure report', () => {
  it('counts as new only the first time, and is valid for two node timeouts after it was last repeated', () => {
    const node = new LoneNode('7.2', 'master');
    const { state, first, last } = node;
    expect(addFailureReport(state, last, first)).toBe(true);
    node.now += 1000;
    expect(addFailureReport(state, last, first)).toBe(false);
    node.now += 30_000;
    expect(countFailureReports(state, last)).toBe(1);
    node.now += 1;
    expect(countFailureReports(state, last)).toBe(0);
  });

  it('is withdrawn only by its reporter', () => {
    const { state, first, master, last } = new LoneNode('7.2', 'replica');
    addFailureReport(state, last, first);
    expect(deleteFailureReport(state, last, master)).toBe(false);
    expect(deleteFailureReport(state, last, first)).toBe(true);
    expect(countFailureReports(state, last)).toBe(0);
  });

  // The real servers of these four releases give the same counts.
  it.each([
    ['valkey-8.0', 1],
    ['valkey-8.1', 0],
    ['valkey-9.0', 1],
    ['valkey-9.1', 1],
  ] as const)('on %s counts as %i after its reporter has lost all slots', (version, count) => {
    const node = new LoneNode(version, 'master');
    addFailureReport(node.state, node.last, node.first);
    expect(countFailureReports(node.state, node.last)).toBe(1);
    node.dropSlots(node.first);
    expect(countFailureReports(node.state, node.last)).toBe(count);
  });
});

// This rule is our own. It keeps late reports out of the timeline, and from delaying jumps of the clock.
it('isOldFailure() is true after a minute of FAIL in a cluster of at least 17 nodes', () => {
  const node = new LoneNode('7.2', 'master');
  const { state, first, last } = node;
  for (let digit = 10; state.nodes.size < 16; digit++) node.add(digit);
  node.fail(last);
  node.now += 60_001;
  expect(isOldFailure(state, last)).toBe(false);
  node.add(2);
  expect([isOldFailure(state, last), isOldFailure(state, first)]).toEqual([true, false]);
  node.now -= 1;
  expect(isOldFailure(state, last)).toBe(false);
});

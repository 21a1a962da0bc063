// Published messages on the bus; cluster.c, clusterPropagatePublish.
import { describe, expect, it } from 'vitest';
import { headerOf, RecordingLink } from './crafted-messages.js';
import { HarnessCluster } from './state-machine-harness.js';

describe('a published message', () => {
  it('reaches every node', () => {
    const cluster = new HarnessCluster();
    const [a, ...others] = cluster.formed(3, 1);
    a.command((machine) => machine.publish('news', 'hello', false));
    cluster.run(5);
    expect(a.seen.deliveries).toEqual([]);
    expect(others.map((node) => node.seen.deliveries)).toEqual(others.map(() => ['news=hello']));
  });

  it('reaches only the shard when it is sharded', () => {
    const cluster = new HarnessCluster();
    const [a, b, c, replica] = cluster.formed(3, 1);
    replica.command((machine) => machine.publish('news', 'hello', true));
    cluster.run(5);
    expect(a.seen.deliveries).toEqual(['sharded news=hello']);
    expect([b, c, replica].flatMap((node) => node.seen.deliveries)).toEqual([]);
  });

  it('is dropped when it comes from an unknown node', () => {
    const cluster = new HarnessCluster();
    const [a, stranger] = [cluster.addNode(), cluster.addNode()];
    a.input((machine) =>
      machine.onMessage(new RecordingLink(), {
        type: 'publish',
        ...headerOf(stranger),
        channel: 'news',
        payload: 'hello',
      }),
    );
    expect(a.seen.deliveries).toEqual([]);
  });
});

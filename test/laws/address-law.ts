/** Addresses and zones stay consistent through any topology change. */
import assert from 'node:assert/strict';
import { inValkey } from '../../src/server/releases/since.js';
import { withConnection } from './data.js';
import { canAnswer, ZONES } from './run.js';

export function addressLaw(run) {
  const { handle, setup } = run;
  /** The model: the zone of each node, and whether every node has a mapped address. */
  const zones = new Map(handle.nodes.map((node) => [node, node.zone]));
  let mapsAll = setup.extra === 'mapped';

  function checkZones(step, value, taken: string[]) {
    if (step.call === 'addNode' && value !== undefined) {
      const isSpread =
        inValkey(setup.version) && inValkey(value.version) && ZONES.some((zone) => !taken.includes(zone));
      if (step.params.zone !== undefined) assert.equal(value.zone, step.params.zone);
      else if (isSpread)
        assert(
          ZONES.includes(value.zone) && !taken.includes(value.zone),
          'a new replica shares its zone although one is free',
        );
    }
    for (const { replaced, by } of step.call === 'rollingReplace' ? (value ?? []) : [])
      if (replaced.version === by.version)
        assert.equal(by.zone, zones.get(replaced), 'a replacement is in another zone');
    for (const node of handle.nodes) {
      if (!zones.has(node)) zones.set(node, node.zone);
      assert.equal(node.zone, zones.get(node), 'a node changed its zone');
    }
  }

  async function checkAddresses(viewer) {
    const { natMap, nodes } = handle;
    assert.deepEqual(
      Object.values(natMap),
      nodes.map(({ address }) => address),
      'natMap does not lead to each node once',
    );
    const text = canAnswer(viewer)
      ? await withConnection(handle, viewer, (ask) => ask('CLUSTER', 'NODES'))
      : '';
    for (const [, id, address] of String(text).matchAll(
      /^(\w{40}) (\S+)@\S+ (?!\S*(?:handshake|noaddr))/gm,
    )) {
      assert.match(address, /\.invalid:/, 'a client sees a real address');
      const node = nodes.find((candidate) => candidate.id === id);
      if (node !== undefined)
        assert.deepEqual(natMap[address], node.address, 'an address leads to another node');
    }
  }

  return async (step, next) => {
    if (setup.topology !== 'cluster') return await next();
    const master = step.call === 'addNode' ? run.resolve(step.params.replicaOf) : undefined;
    // A replaced master can rejoin the shard after the new node has got its zone.
    const before = [master, ...(master?.replicas ?? [])];
    const outcome = await next();
    const shard =
      master === undefined ? [] : [master, ...master.replicas].filter((node) => before.includes(node));
    checkZones(
      step,
      outcome.value,
      shard.map(({ zone }) => zone),
    );
    if (step.call === 'reset') mapsAll = setup.extra === 'mapped';
    if (step.call === 'mapAddresses' && !outcome.error) mapsAll = step.params.addresses?.$ === 'addressOf';
    if (mapsAll) await checkAddresses(handle.nodes[(step.on ?? 0) % handle.nodes.length]);
    return outcome;
  };
}

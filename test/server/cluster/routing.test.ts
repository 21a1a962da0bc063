/** Where requests are served: Redis Cluster specification, "Redirection and resharding", MOVED, ASK and multi-key operations. */

import { beforeEach, describe, expect, it } from 'vitest';
import { hashSlotOfBytes } from '../../../fixtures/index.js';
import type { ClusterState } from '../../../src/server/cluster/cluster-state.js';
import type { ClusterNode } from '../../../src/server/cluster/membership/cluster-node.js';
import {
  type RoutingRequest,
  redirectError,
  redirectForBlockedClient,
  routeRequest,
  servesLocally,
} from '../../../src/server/cluster/slots/routing.js';
import type { RedisVersion } from '../../../src/server/releases/releases.js';
import { addNode, becomeReplicaOf, FakeHost, fakeState } from './fake-host.js';

const SLOT = hashSlotOfBytes('{tag}');
const OTHER_KEY = 'foo';

let host: FakeHost;
let state: ClusterState;
let other: ClusterNode;

/** This node owns the slot of `{tag}` keys, and node 1 owns the slot of `foo`. The cluster is ok. */
beforeEach(() => {
  host = new FakeHost();
  state = fakeState(host);
  other = addNode(state, 1);
  state.slots.assign(SLOT, state.myself);
  state.slots.assign(hashSlotOfBytes(OTHER_KEY), other);
  state.ok = true;
});

function route(keys: readonly string[], options: Partial<RoutingRequest> = {}): string {
  const result = routeRequest(state, {
    keys,
    isWrite: false,
    readonlyMode: false,
    asking: false,
    isMigrate: false,
    isShardedPubsub: false,
    ...options,
  });
  return result.kind === 'local' ? 'local' : redirectError(host.config, result).text;
}

const CROSSSLOT = "CROSSSLOT Keys in request don't hash to the same slot";
const TRYAGAIN = 'TRYAGAIN Multiple keys request during rehashing of slot';
const DOWN = 'CLUSTERDOWN The cluster is down';

describe('a stable slot', () => {
  it('is served by its owner and answered with MOVED by everybody else', () => {
    expect(route(['{tag}a'])).toBe('local');
    expect(route([OTHER_KEY])).toBe('MOVED 12182 127.0.0.1:7001');
  });

  it('is not checked for a request without keys', () => {
    state.ok = false;
    expect(route([])).toBe('local');
  });

  it('is served for several keys when all hash to it', () => {
    expect(route(['{tag}a', '{tag}b', '{tag}a'])).toBe('local');
    expect(route(['{tag}a', OTHER_KEY])).toBe(CROSSSLOT);
    expect(route([OTHER_KEY, OTHER_KEY])).toBe('MOVED 12182 127.0.0.1:7001');
  });

  it('gives CLUSTERDOWN when nobody owns it, before the other keys are looked at', () => {
    expect(route(['unowned', OTHER_KEY])).toBe('CLUSTERDOWN Hash slot not served');
  });

  it('gives CROSSSLOT for keys of several slots even while the cluster is down', () => {
    state.ok = false;
    expect(route(['{tag}a', OTHER_KEY])).toBe(CROSSSLOT);
  });
});

describe('a slot being migrated away', () => {
  beforeEach(() => {
    state.slots.migratingTo.set(SLOT, other);
    host.keyNames.add('{tag}here');
  });

  it('is served for keys that are still here and answered with ASK for others', () => {
    expect(route(['{tag}here'])).toBe('local');
    expect(route(['{tag}gone'])).toBe(`ASK ${SLOT} 127.0.0.1:7001`);
    expect(route(['{tag}gone', '{tag}gone2'])).toBe(`ASK ${SLOT} 127.0.0.1:7001`);
  });

  it('gives TRYAGAIN when only some of the keys are here', () => {
    expect(route(['{tag}here', '{tag}gone'])).toBe(TRYAGAIN);
    expect(route(['{tag}gone', '{tag}here'])).toBe(TRYAGAIN);
  });

  it('allows MIGRATE, and does not treat shard channels as missing keys', () => {
    expect(route(['{tag}gone'], { isMigrate: true })).toBe('local');
    expect(route(['{tag}channel'], { isShardedPubsub: true })).toBe('local');
  });

  it('is served when it is migrating to this very node, which SETSLOT allows', () => {
    state.slots.migratingTo.set(SLOT, state.myself);
    expect(route(['{tag}gone'])).toBe('local');
    expect(route(['{tag}here', '{tag}gone'])).toBe(TRYAGAIN);
  });

  it('gives ASK for a missing key even if the client sent ASKING', () => {
    expect(route(['{tag}gone'], { asking: true })).toBe(`ASK ${SLOT} 127.0.0.1:7001`);
  });
});

describe('a slot being imported', () => {
  const slot = hashSlotOfBytes('{foo}');

  beforeEach(() => {
    state.slots.importingFrom.set(slot, other);
    host.keyNames.add('{foo}here');
  });

  it('is served to clients that sent ASKING only', () => {
    expect(route(['{foo}here'])).toBe(`MOVED ${slot} 127.0.0.1:7001`);
    expect(route(['{foo}here'], { asking: true })).toBe('local');
    expect(route(['{foo}new'], { asking: true })).toBe('local');
  });

  it('gives TRYAGAIN for several keys of which one is missing', () => {
    expect(route(['{foo}here', '{foo}new'], { asking: true })).toBe(TRYAGAIN);
    expect(route(['{foo}new', '{foo}new'], { asking: true })).toBe('local');
    host.keyNames.add('{foo}new');
    expect(route(['{foo}here', '{foo}new'], { asking: true })).toBe('local');
  });

  it('allows MIGRATE', () => {
    expect(route(['{foo}here'], { isMigrate: true })).toBe('local');
  });
});

describe('a cluster that is down', () => {
  beforeEach(() => {
    state.ok = false;
  });

  it('refuses every request with keys', () => {
    expect(route(['{tag}a'])).toBe(DOWN);
    expect(route([OTHER_KEY])).toBe(DOWN);
  });

  it('serves reads with cluster-allow-reads-when-down, and still redirects', () => {
    host.config['cluster-allow-reads-when-down'] = true;
    expect(route(['{tag}a'])).toBe('local');
    expect(route([OTHER_KEY])).toBe('MOVED 12182 127.0.0.1:7001');
    expect(route(['{tag}a'], { isWrite: true })).toBe(
      'CLUSTERDOWN The cluster is down and only accepts read commands',
    );
  });

  it('lets EXEC through with cluster-allow-reads-when-down, even if writes are queued', () => {
    host.config['cluster-allow-reads-when-down'] = true;
    expect(route(['{tag}a'], { isWrite: true, isExec: true })).toBe('local');
  });

  it('serves sharded pub/sub unless cluster-allow-pubsubshard-when-down is off', () => {
    expect(route(['{tag}a'], { isShardedPubsub: true })).toBe('local');
    host.config['cluster-allow-pubsubshard-when-down'] = false;
    expect(route(['{tag}a'], { isShardedPubsub: true })).toBe(DOWN);
  });
});

describe('a replica', () => {
  beforeEach(() => {
    state = fakeState(host);
    other = addNode(state, 1);
    const third = addNode(state, 2);
    state.slots.assign(SLOT, other);
    state.slots.assign(hashSlotOfBytes(OTHER_KEY), third);
    becomeReplicaOf(state, other);
    state.ok = true;
  });

  it('answers MOVED for its master unless the client is READONLY and reads', () => {
    expect(route(['{tag}a'])).toBe(`MOVED ${SLOT} 127.0.0.1:7001`);
    expect(route(['{tag}a'], { readonlyMode: true })).toBe('local');
    expect(route(['{tag}a'], { readonlyMode: true, isWrite: true })).toBe(`MOVED ${SLOT} 127.0.0.1:7001`);
    expect(route([OTHER_KEY], { readonlyMode: true })).toBe('MOVED 12182 127.0.0.1:7002');
  });

  it("serves its master's shard channels to everybody", () => {
    expect(route(['{tag}a'], { isShardedPubsub: true })).toBe('local');
  });
});

describe('the fast path', () => {
  it('applies only to an owned, stable slot while the cluster is ok', () => {
    expect(servesLocally(state, SLOT)).toBe(true);
    expect(servesLocally(state, hashSlotOfBytes(OTHER_KEY))).toBe(false);
    expect(servesLocally(state, hashSlotOfBytes('unowned'))).toBe(false);
    state.slots.migratingTo.set(SLOT, other);
    expect(servesLocally(state, SLOT)).toBe(false);
    state.slots.migratingTo.clear();
    state.slots.importingFrom.set(SLOT, other);
    expect(servesLocally(state, SLOT)).toBe(false);
    state.slots.importingFrom.clear();
    state.slots.importingFrom.set(SLOT + 1, other);
    expect(servesLocally(state, SLOT)).toBe(true);
    state.ok = false;
    expect(servesLocally(state, SLOT)).toBe(false);
  });
});

describe('the endpoint of a redirection', () => {
  it('depends on cluster-preferred-endpoint-type', () => {
    host.config['cluster-preferred-endpoint-type'] = 'hostname';
    expect(route([OTHER_KEY])).toBe('MOVED 12182 ?:7001');
    other.hostname = 'host.example';
    expect(route([OTHER_KEY])).toBe('MOVED 12182 host.example:7001');
    host.config['cluster-preferred-endpoint-type'] = 'unknown-endpoint';
    expect(route([OTHER_KEY])).toBe('MOVED 12182 :7001');
  });

  it('has no brackets around an IPv6 address', () => {
    other.ip = '2001:db8::1';
    expect(route([OTHER_KEY])).toBe('MOVED 12182 2001:db8::1:7001');
  });

  it('has the TLS port for TLS clients, except on 7.0, where tls-cluster decides', () => {
    other.tlsPort = 8001;
    const moved = { kind: 'moved', slot: 1, node: other } as const;
    const text = (version: RedisVersion, tls: boolean) =>
      redirectError(host.config, moved, { version, tls }).text;
    expect(text('7.2', true)).toBe('MOVED 1 127.0.0.1:8001');
    expect(text('7.2', false)).toBe('MOVED 1 127.0.0.1:7001');
    expect(text('7.0', true)).toBe('MOVED 1 127.0.0.1:7001');
    host.config['tls-cluster'] = true;
    expect(text('7.0', true)).toBe('MOVED 1 127.0.0.1:8001');
    other.port = 0;
    expect(text('7.0', false)).toBe('MOVED 1 127.0.0.1:8001');
  });
});

describe('a client blocked on a key', () => {
  const blocked = (key: string, options: { isWrite?: boolean; readonlyMode?: boolean } = {}) =>
    redirectForBlockedClient(state, { key, isWrite: true, readonlyMode: false, ...options })?.text ?? null;

  it('stays blocked while this node serves or imports the slot', () => {
    expect(blocked('{tag}a')).toBeNull();
    state.slots.importingFrom.set(hashSlotOfBytes(OTHER_KEY), other);
    expect(blocked(OTHER_KEY)).toBeNull();
  });

  it('is redirected when the slot went to another node', () => {
    expect(blocked(OTHER_KEY)).toBe('MOVED 12182 127.0.0.1:7001');
    expect(blocked('unowned')).toBe('CLUSTERDOWN Hash slot not served');
  });

  it('gets CLUSTERDOWN when the cluster is down, even if reads are still allowed', () => {
    host.config['cluster-allow-reads-when-down'] = true;
    state.ok = false;
    expect(blocked('{tag}a')).toBe(DOWN);
  });

  it('stays blocked on a replica if it sent READONLY and its command only reads', () => {
    state.slots.unassign(SLOT);
    state.slots.assign(SLOT, other);
    becomeReplicaOf(state, other);
    expect(blocked('{tag}a', { readonlyMode: true, isWrite: false })).toBeNull();
    expect(blocked('{tag}a', { readonlyMode: true })).toBe(`MOVED ${SLOT} 127.0.0.1:7001`);
  });
});

describe('a moving slot in Valkey 9', () => {
  beforeEach(() => {
    host = new FakeHost();
    Object.assign(host, { version: 'valkey-9.1' satisfies RedisVersion });
    state = fakeState(host);
    other = addNode(state, 1);
    state.slots.assign(SLOT, state.myself);
    state.slots.migratingTo.set(SLOT, other);
    state.ok = true;
  });

  it('looks up keys at EXEC, not when a command is queued', () => {
    expect(route(['{tag}a'])).toBe(`ASK ${SLOT} 127.0.0.1:7001`);
    expect(route(['{tag}a'], { isQueued: true })).toBe('local');
    expect(route(['{tag}a'], { isExec: true })).toBe(`ASK ${SLOT} 127.0.0.1:7001`);
  });

  it('reports CROSSSLOT before it checks that the slot is served', () => {
    expect(route([OTHER_KEY, '{tag}a'])).toBe(CROSSSLOT);
  });
});

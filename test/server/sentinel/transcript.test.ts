import { expect, test } from 'vitest';
import { deploy, eventsOf } from './deployment.js';

// As with real Sentinels, the leader publishes +switch-master last.
test('publishes every step of a failover after a crash', () => {
  const { world, primary, sentinels } = deploy();
  const seen = sentinels.map((sentinel) => eventsOf(sentinel).length);
  const ids = sentinels.map((sentinel) => /[0-9a-f]{40}/.exec(sentinel.ask('SENTINEL MYID'))?.[0]);
  const lines: string[] = [];
  primary.process.kill();
  for (let ms = 1; ms <= 10_000; ms++) {
    world.pass(1);
    for (const [index, sentinel] of sentinels.entries()) {
      const events = eventsOf(sentinel);
      for (const event of events.slice(seen[index])) lines.push(`${ms} ms S${index} ${event}`);
      seen[index] = events.length;
    }
  }
  const transcript = lines
    .join('\n')
    .replace(/[0-9a-f]{40}/g, (id) => `S${ids.indexOf(id)}`)
    .replace(/127\.0\.0\.1:\d+ | @ mymaster.*|127\.0\.0\.1 /g, '');
  expect(transcript).toMatchInlineSnapshot(`
    "3086 ms S0 +sdown master mymaster 7000
    3101 ms S1 +sdown master mymaster 7000
    3105 ms S2 +sdown master mymaster 7000
    3177 ms S0 +new-epoch 1
    3177 ms S0 +vote-for-leader S1 1
    3177 ms S1 +odown master mymaster 7000 #quorum 2/2
    3177 ms S1 +new-epoch 1
    3177 ms S1 +try-failover master mymaster 7000
    3177 ms S1 +vote-for-leader S1 1
    3177 ms S2 +new-epoch 1
    3177 ms S2 +vote-for-leader S1 1
    3205 ms S2 +odown master mymaster 7000 #quorum 3/2
    3232 ms S1 +elected-leader master mymaster 7000
    3232 ms S1 +failover-state-select-slave master mymaster 7000
    3290 ms S1 +selected-slave slave 7002
    3290 ms S1 +failover-state-send-slaveof-noone slave 7002
    3373 ms S1 +failover-state-wait-promotion slave 7002
    4169 ms S0 +odown master mymaster 7000 #quorum 3/2
    4169 ms S0 -role-change slave 7002
    4177 ms S1 -role-change slave 7002
    4177 ms S1 +promoted-slave slave 7002
    4177 ms S1 +failover-state-reconf-slaves master mymaster 7000
    4205 ms S2 -role-change slave 7002
    4232 ms S0 +config-update-from sentinel S1 7004
    4232 ms S0 +switch-master mymaster 7000 7002
    4232 ms S0 +slave slave 7001
    4232 ms S0 +slave slave 7000
    4232 ms S1 +slave-reconf-sent slave 7001
    4232 ms S2 +config-update-from sentinel S1 7004
    4232 ms S2 +switch-master mymaster 7000 7002
    4232 ms S2 +slave slave 7001
    4232 ms S2 +slave slave 7000
    5177 ms S1 +slave-reconf-inprog slave 7001
    5177 ms S1 +slave-reconf-done slave 7001
    5232 ms S1 -odown master mymaster 7000
    5232 ms S1 +failover-end master mymaster 7000
    5232 ms S1 +switch-master mymaster 7000 7002
    5232 ms S1 +slave slave 7001
    5232 ms S1 +slave slave 7000
    7271 ms S2 +sdown slave 7000
    7292 ms S0 +sdown slave 7000
    8290 ms S1 +sdown slave 7000"
  `);
});

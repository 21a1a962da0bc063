/** A shift of the date, as by reset({ rewind: true }), neither causes nor delays a timeout of replication. */
import { describe, expect, it } from 'vitest';
import { SimpleString } from '../../../src/server/resp/reply.js';
import { NodeEnvironment } from '../node/world.js';
import { ReplicationHarness } from './test-world.js';

describe.each([3_600_000, -3_600_000])('after a shift of the date by %i ms', (byMs) => {
  it('a replica still waits 5 seconds for the rest of a line of the handshake', () => {
    const world = new ReplicationHarness();
    const [master, replica] = [world.node(7001), world.node(7002)];
    master.serve = () => {
      world.pipe.writeBack('+PO');
      world.later(() => {
        world.isHeld = true;
      });
      return new SimpleString('PONG');
    };
    replica.follow(master);
    world.advance(1500);
    const { pipe } = world;
    world.clock.shift(byMs);
    replica.replication.shiftTime(byMs);
    world.advance(2000);
    expect(pipe.isOpen).toBe(true);
    world.advance(4000);
    expect(pipe.isOpen).toBe(false);
  });

  it('a master still waits repl-timeout for a replica that does not read its snapshot', () => {
    const world = new NodeEnvironment();
    const master = world.start({
      config: { 'repl-diskless-sync-delay': 0, 'repl-timeout': 10, rdbcompression: false },
    });
    master.ask('SETRANGE large 500000 x');
    const replica = master.connect();
    replica.ask('REPLCONF capa eof');
    replica.reads = false;
    replica.send('PSYNC ? -1');
    world.pass(3000);
    world.clock.shift(byMs);
    master.process.shiftTime(byMs);
    world.pass(3000);
    expect(replica.closed).toBe('no');
    world.pass(10_000);
    expect(master.logs.join('\n')).toContain('Disconnecting timedout replica (full sync)');
  });
});

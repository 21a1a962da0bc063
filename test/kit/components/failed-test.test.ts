import { expect, it } from 'vitest';
import { CallOwner } from '../../../src/api/calls/call-owner.js';
import { startServer } from '../../../src/index.js';

it('the late code of a failed test disturbs neither the next test nor its own cleanup', async () => {
  await using server = await startServer();
  const [test, node] = [new CallOwner(), server.primary];
  await test.use(server.kit.calls);
  await test.run(async () => {
    node.pause();
    await test.end(true);
    node.resume();
    server.heal();
    await node.restart();
    expect(node.state).toBe('paused');
    expect(() => {
      for (let pass = 0; pass < 1000; pass++) node.resume();
    }).toThrow('cancelled');
    // vitest would fail the run for this uncaught exception.
    setImmediate(() => node.pause());
    await new Promise(setImmediate);
  });
});

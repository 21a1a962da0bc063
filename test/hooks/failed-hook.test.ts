import { expect, it, vi } from 'vitest';
import { useServer } from '../../src/hooks/hooks.js';
import { openSocket, readFromSocket } from '../kit/components/testkit.js';
import { asJestHooks, ManualHooks } from './manual-hooks.js';

it.each([false, true])(
  'useServer() warns of NOAUTH replies at afterAll only if no test has begun (begun: %s)',
  async (hasBegun) => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
    const hooks = new ManualHooks();
    const server = useServer({ password: 'secret' }, asJestHooks(hooks));
    await hooks.run('beforeAll');
    if (hasBegun) await hooks.run('beforeEach');
    const socket = await openSocket(server.port);
    socket.write('GET cart\r\n');
    await readFromSocket(socket, 7);
    await hooks.run('afterAll');
    expect(/no test has run.*GET on .*NOAUTH/s.test(String(warn.mock.calls))).toBe(!hasBegun);
  },
);

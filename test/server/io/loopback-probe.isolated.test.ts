/**
 * The marker connection detects when loopback data has arrived, on systems that deliver it late. These tests check when
 * it is used, and what happens if it cannot work.
 */
import { type AddressInfo, Server, Socket } from 'node:net';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { acquireProbeIfLoopbackLags } from '../../../src/server/io/late-loopback.js';
import type { LoopbackProbe } from '../../../src/server/io/loopback-probe.js';
import { watchOpenResources } from '../../clients/open-resources.js';
import { SLOW } from '../../support/slow.js';

const SWITCH = 'REDIS_TEST_CLUSTER_LATE_LOOPBACK';

afterEach(() => void vi.unstubAllEnvs());

function acquire(): LoopbackProbe {
  vi.stubEnv(SWITCH, '1');
  return acquireProbeIfLoopbackLags()!;
}

/** Waits for a marker, and returns the number of turns of the event loop that this took. */
function turnsOf(marker: LoopbackProbe): Promise<number> {
  let turns = 1;
  return new Promise((resolve) =>
    marker.afterDelivery(
      () => resolve(turns),
      () => turns++,
    ),
  );
}

it.each([
  ['linux', undefined, false],
  ['linux', '1', true],
  ['darwin', undefined, true],
  ['darwin', '', true],
  ['darwin', '0', false],
  ['win32', undefined, true],
] as const)(
  'on %s with REDIS_TEST_CLUSTER_LATE_LOOPBACK set to %j, the loopback probe is used: %s',
  (platform, value, isUsed) => {
    vi.stubEnv(SWITCH, value);
    using _ = vi.spyOn(process, 'platform', 'get').mockReturnValue(platform);
    const marker = acquireProbeIfLoopbackLags();
    marker?.release();
    expect(marker !== null).toBe(isUsed);
  },
);

it('the loopback probe connects on first use, keeps no process alive, and closes when its last user releases it', async () => {
  using open = watchOpenResources();
  const [first, second] = [acquire(), acquire()];
  expect(open.count()).toEqual({});
  await Promise.all([turnsOf(first), turnsOf(second)]);
  expect(open.count()['TCPWRAP']).toBe(2);
  expect(process.getActiveResourcesInfo().filter((kind) => kind.startsWith('TCP'))).toEqual([]);
  first.release();
  const write = vi.spyOn(Socket.prototype, 'write');
  await turnsOf(second);
  expect(write).toHaveBeenCalledTimes(3);
  second.release();
  expect(await open.countAtEnd()).toEqual({});
});

it('releasing the loopback probe while it is connecting ends a pending wait and leaves no socket open', async () => {
  using open = watchOpenResources();
  const marker = acquire();
  const turns = turnsOf(marker);
  marker.release();
  expect(await turns).toBe(1);
  expect(await open.countAtEnd()).toEqual({});
});

it('the loopback probe works if its client socket has no localPort, as under nock and MSW', async () => {
  const marker = acquire();
  onTestFinished(() => marker.release());
  const { connect } = Socket.prototype;
  vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket, ...args) {
    return connect.apply(Object.defineProperty(this, 'localPort', { value: undefined }), args);
  });
  await turnsOf(marker);
  const write = vi.spyOn(Socket.prototype, 'write');
  await turnsOf(marker);
  expect(write).toHaveBeenCalledTimes(3);
});

it.each(['', 'GET / HTTP/1.1\r\n\r\n'])(
  'the loopback probe closes an unrelated connection that arrives before its own and sends %j',
  async (text) => {
    const marker = acquire();
    onTestFinished(() => marker.release());
    const { listen } = Server.prototype;
    const stranger = new Socket().on('error', () => undefined);
    const closing = new Promise((resolve) => stranger.resume().on('close', resolve));
    vi.spyOn(Server.prototype, 'listen').mockImplementation(function (this: Server, ...args) {
      this.once('listening', () =>
        stranger.connect((this.address() as AddressInfo).port, '127.0.0.1').write(text),
      );
      return listen.apply(this, args);
    });
    await Promise.all([turnsOf(marker), closing]);
    const write = vi.spyOn(Socket.prototype, 'write');
    await turnsOf(marker);
    expect(write).toHaveBeenCalledTimes(3);
  },
);

function forbid(): never {
  throw new Error('This test forbids the network.');
}

function refuse(this: Socket): Socket {
  return this.destroy(new Error('This test refuses connections.'));
}

it.each([
  ['listen() throws', () => vi.spyOn(Server.prototype, 'listen').mockImplementation(forbid)],
  ['connect() throws', () => vi.spyOn(Socket.prototype, 'connect').mockImplementation(forbid)],
  ['the connection fails', () => vi.spyOn(Socket.prototype, 'connect').mockImplementation(refuse)],
])('the loopback probe falls back to waiting one turn of the event loop if %s', async (_, mock) => {
  const marker = acquire();
  onTestFinished(() => marker.release());
  const attempt = mock();
  await turnsOf(marker);
  expect(await turnsOf(marker)).toBe(1);
  expect(attempt).toHaveBeenCalledOnce();
});

it(
  'the loopback probe warns and falls back to one turn of the event loop if its test byte never arrives',
  SLOW,
  async () => {
    const marker = acquire();
    onTestFinished(() => marker.release());
    const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    vi.spyOn(Socket.prototype, 'write').mockReturnValue(true);
    await turnsOf(marker);
    expect(await turnsOf(marker)).toBe(1);
    expect(warn.mock.calls.map(([message]) => String(message))).toEqual([
      expect.stringContaining(`${SWITCH}=0`),
    ]);
  },
);

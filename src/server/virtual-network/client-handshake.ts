/**
 * Simulates the TCP handshake of a client that has no real socket. The client may be another node. A
 * partition keeps the handshake from completing.
 */

import type { Timer } from '../time/clock.js';
import { FrameQueue, type FrameQueueNetwork } from './frame-queue.js';
import { CLIENTS_HOST, type FrameInfo, type HostId } from './frames.js';

/** When Linux gives up connecting, with the default tcp_syn_retries of 6. */
export const CONNECT_TIMEOUT_MS = 131_000;

/** When Linux repeats a SYN, counted from the first, with the default tcp_syn_linear_timeouts of 4. */
export const SYN_RETRIES_MS = [1000, 2000, 3000, 4000, 5000, 7000, 11_000, 19_000, 35_000, 67_000];

/**
 * Calls `done` when packets have passed in both directions, or when the attempt has timed out. Without an
 * injected fault, they pass at once, and after a heal with the next SYN. The caller must then check whether
 * anything listens on the host.
 * @param hasMoved whether the node has left the dialed machine, so that healing the partition does not help.
 * @returns a function that gives up, for a client that closes its socket first.
 */
export function simulateTcpHandshake(
  network: FrameQueueNetwork,
  host: HostId,
  done: (outcome: 'reached' | 'timeout') => void,
  hasMoved = (): boolean => false,
  { from: client, traffic }: Pick<FrameInfo, 'from' | 'traffic'> = { from: CLIENTS_HOST, traffic: 'clients' },
): () => void {
  const { clock, retransmissions } = network;
  const frameOf = (step: 'connect' | 'accept', from: HostId, to: HostId): FrameInfo => ({
    from,
    to,
    traffic,
    step,
    payload: undefined,
    bytes: 0,
  });
  const frames = [frameOf('connect', client, host), frameOf('accept', host, client)];
  const isCut = (): boolean => frames.some((frame) => network.isCut(frame));
  if (!isCut() && !hasMoved()) {
    done('reached');
    return () => undefined;
  }
  const giveUp = (): void => {
    for (const timer of timers) timer.cancel();
    retransmissions.delete(retry);
    queue.clear();
  };
  const end = (outcome: 'reached' | 'timeout'): void => {
    giveUp();
    done(outcome);
  };
  const retry = (): void => {
    if (!isCut() && !hasMoved()) end('reached');
  };
  // Nodes dial for as long as a partition lasts. Their attempts must not keep the clock from skipping that time.
  const after = (ms: number, run: () => void): Timer =>
    clock[traffic === 'clients' ? 'schedule' : 'scheduleHeartbeat'](clock.nowMs() + ms, run);
  const timers = SYN_RETRIES_MS.map((ms) => after(ms, retry));
  timers.push(after(CONNECT_TIMEOUT_MS, () => end('timeout')));
  retransmissions.add(retry);
  const queue = new FrameQueue(network, ({ step }) => {
    if (step !== 'accept' || hasMoved()) return;
    // The partition has healed, so no skip may postpone the next attempt.
    const next = timers.find(({ dueAtMs }) => dueAtMs > clock.nowMs());
    if (next !== undefined) timers.push(clock.schedule(next.dueAtMs, retry));
  });
  for (const frame of frames) queue.push(frame, clock.nowMs());
  return giveUp;
}

/** The TCP handshake of a client without a real socket. A partition that includes clients keeps it from completing. */

import { CLIENTS, type FrameInfo, type HostId } from './frames.js';
import { Lane, type LaneNetwork } from './lane.js';

/** When Linux stops sending SYNs, with the default tcp_syn_retries of 6. */
export const CONNECT_TIMEOUT_MS = 127_000;

/**
 * Calls `done` when packets have passed in both directions, which is at once without a fault, or when the attempt has timed out.
 * Whether something listens on the host is for the caller to find out then.
 * @param hasMoved the node has left the machine that the attempt was made to, so healing the partition does not help.
 * @returns a function that gives up, for a client that closes its socket first.
 */
export function shakeHands(
  network: LaneNetwork,
  host: HostId,
  done: (outcome: 'reached' | 'timeout') => void,
  hasMoved = (): boolean => false,
): () => void {
  const { clock } = network;
  const frameOf = (step: 'connect' | 'accept', from: HostId, to: HostId): FrameInfo => ({
    from,
    to,
    traffic: 'clients',
    step,
    payload: undefined,
    bytes: 0,
  });
  const frames = [frameOf('connect', CLIENTS, host), frameOf('accept', host, CLIENTS)];
  if (!frames.some((frame) => network.isCut(frame))) {
    done('reached');
    return () => undefined;
  }
  const giveUp = (): void => {
    timer.cancel();
    lane.clear();
  };
  const end = (outcome: 'reached' | 'timeout'): void => {
    giveUp();
    done(outcome);
  };
  const timer = clock.schedule(clock.nowMs() + CONNECT_TIMEOUT_MS, () => end('timeout'));
  const lane = new Lane(network, ({ step }) => step === 'accept' && !hasMoved() && end('reached'));
  for (const frame of frames) lane.push(frame, clock.nowMs());
  return giveUp;
}

/** Waits on the clients' clock until they have connected, and have sent what they had to send. */
import { DEFAULT_CLIENT_WAIT_MS } from '../../../api/between-tests-plan.js';
import { keepProcessAliveUntil, realNowMs, startClientTimer } from '../../../runtime/natives.js';
import type { Session } from '../../../server/commands/session.js';
import type { DeploymentState } from '../deployment-state.js';
import type { DeploymentTime } from '../time/time.js';

const POLL_MS = 10;
/**
 * The time without a new connection or command after which clients count as having subscribed and sent their
 * queued commands.
 */
const QUIET_MS = 30;
/** The longest wait for connected clients to go quiet, which an application that polls never does. */
const MAX_BUSY_MS = 300;

interface QuietWait {
  /** The wait ends silently after this long on the clients' clock, or after `realLimitMs` of real time. */
  readonly limitMs: number;
  readonly realLimitMs: number;
  /** Returns a counter that grows with each connection and command. */
  activity(): number;
  /** The connections whose handshakes are awaited. */
  newSessions(): readonly Session[];
  /** Runs before each sleep. @returns whether it has given the clients something to do. */
  wake?(): boolean;
  /** Whether the expected clients have reconnected. Until then, a lack of traffic does not end the wait. */
  areBack?(waitedMs: number): boolean;
}

export async function untilClientsAreQuiet(
  kit: DeploymentState & { readonly time: DeploymentTime },
  wait: QuietWait,
): Promise<void> {
  const realEndMs = realNowMs() + wait.realLimitMs;
  let [quietMs, busyMs] = [0, 0];
  for (let waitedMs = POLL_MS; waitedMs <= wait.limitMs && realNowMs() < realEndMs; waitedMs += POLL_MS) {
    const before = wait.activity();
    const hasWoken = wait.wake?.() === true;
    await sleep(kit.time);
    await kit.time.settle();
    kit.assertRunning();
    quietMs = !hasWoken && wait.activity() === before ? quietMs + POLL_MS : 0;
    if (wait.areBack?.(waitedMs) === false) continue;
    if (wait.newSessions().some((session) => owesHandshake(session, waitedMs))) continue;
    busyMs += POLL_MS;
    if (quietMs >= QUIET_MS || busyMs >= MAX_BUSY_MS) return;
  }
}

export function hasSentNothing({ bytesIn }: Session): boolean {
  return bytesIn === 0;
}

/**
 * Whether to go on waiting for a connection's first command. A silent client may be fetching its credentials.
 * One that needs no login may also have no handshake at all.
 */
function owesHandshake(session: Session, waitedMs: number): boolean {
  return hasSentNothing(session) && (!session.authenticated || waitedMs < DEFAULT_CLIENT_WAIT_MS);
}

/**
 * Sleeps for one poll interval on the clients' clock. Under `run`, that is the nodes' clock, which all
 * processes share.
 */
function sleep(time: DeploymentTime): Promise<void> {
  if (time.hasCommonClock) return time.advance(POLL_MS);
  return keepProcessAliveUntil(new Promise((resolve) => startClientTimer(POLL_MS, resolve)));
}

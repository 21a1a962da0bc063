/** Applies the directive `timeout` during a TLS handshake, when the connection has no client session yet. */
import { type ClientHost, isBlackholed } from '../virtual-network/client-link.js';

/** Checks every second, because CONFIG SET applies to open connections too. @returns a function that stops the checks. */
export function startTlsHandshakeTimeout(process: ClientHost, close: () => void): () => void {
  const { machine } = process;
  const { clock } = process.network;
  let idleS = 0;
  const check = (): void => {
    if (!process.isRunning || process.machine !== machine) return;
    const { timeout } = process.node.config.values;
    idleS++;
    if (timeout > 0 && idleS > timeout && process.isSuspended !== true && !isBlackholed(process)) close();
    else timer = clock.scheduleAfter(1000, check);
  };
  let timer = clock.scheduleAfter(1000, check);
  return () => timer.cancel();
}

/**
 * The simulated MIGRATE runs in one step. But a target that is cut off, frozen or under CLIENT PAUSE may
 * answer again before the timeout. So the node first waits for such a target, and runs the command when the
 * target is back or the timeout has passed.
 */
import type { MigrationTarget, TargetWaitResult } from '../commands/generic/migration-link.js';
import type { Clock } from '../time/clock.js';
import { simulateTcpHandshake } from './client-handshake.js';
import type { HostId } from './frames.js';
import type { Network } from './network.js';

interface Silence {
  /** How long MIGRATE waits for the target. */
  readonly limitMs: number;
  /** Calls `onOver` from a timer once the target answers. @returns a function that stops watching. */
  watch(onOver: () => void): () => void;
}

/**
 * Checks whether MIGRATE must wait for its target.
 * @param ip the target's resolved address.
 * @returns null if the target answers or refuses now, is this node, has a dead address, or is outside this network.
 */
export function migrateStallOf(
  network: Network,
  from: HostId,
  ip: string,
  target: MigrationTarget,
): Silence | null {
  const route = network.resolver?.route(ip, target.port) ?? { ip, port: target.port };
  if (route === 'swallowed' || !network.isOwn(ip, target.port)) return null;
  const to = network.hostAt(route.ip, route.port);
  const isCut = (): boolean =>
    network.dropsPackets(from, to, 'migration') || network.dropsPackets(to, from, 'migration');
  const isSilent = (): boolean => isCut() || network.listenerAt(route.ip, route.port)?.isSilent?.() === true;
  if (to === from || !isSilent()) return null;
  const losesSyn = target.connectTimeoutMs !== null && isCut();
  return {
    limitMs: losesSyn ? target.connectTimeoutMs : target.timeoutMs,
    watch(onOver) {
      let isConnected = !losesSyn;
      const check = (): void => {
        // Check from a timer, because an injected fault that is just ending still blocks packets during this
        // call.
        network.clock.schedule(network.clock.nowMs(), () => {
          if (isConnected && network.lossWatchers.has(check) && !isSilent()) onOver();
        });
      };
      const onHandshake = (): void => {
        isConnected = true;
        check();
      };
      const giveUp = isConnected
        ? null
        : simulateTcpHandshake(network, to, onHandshake, undefined, {
            from,
            traffic: 'migration',
          });
      network.lossWatchers.add(check);
      return () => {
        giveUp?.();
        network.lossWatchers.delete(check);
      };
    },
  };
}

/**
 * Freezes a node until its target answers or the limit has passed.
 * @returns a function that ends the wait as if the target had answered. The node stays frozen.
 */
export function waitForMigrateTarget(
  silence: Silence,
  clock: Clock,
  inputs: { freeze(durationMs: number, onThaw: () => void): () => void },
  onEnd: (wait: TargetWaitResult) => void,
): () => void {
  const startMs = clock.steadyMs();
  let hasTimedOut = true;
  const end = (): void => {
    stopWatching();
    onEnd({ waitedMs: clock.steadyMs() - startMs, hasTimedOut });
  };
  const thaw = inputs.freeze(silence.limitMs, end);
  const stopWatching = silence.watch(() => {
    hasTimedOut = false;
    stopWatching();
    thaw();
  });
  return () => {
    hasTimedOut = false;
    end();
  };
}

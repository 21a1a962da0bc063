/**
 * The tasks (roles) that a child process of the benchmark can run, by name. Each is loaded separately, so that
 * loading the others does not affect its measurement.
 */

const ROLES = {
  'bare-server': async () => (await import('./children/bare-server.js')).serveBare,
  'built-in-nodes': async () => (await import('./children/testcontainers.js')).useBuiltInNodes,
  containers: async () => (await import('./children/testcontainers.js')).useContainers,
  drills: async () => (await import('./children/drills.js')).runDrills,
  dump: async () => (await import('./children/dump.js')).useDump,
  'fresh-start': async () => (await import('./children/fresh-start.js')).freshStart,
  explore: async () => (await import('./children/explore.js')).exploreTen,
  'explore-shop': async () => (await import('./children/explore-shop.js')).exploreShop,
  'explore-client': async () => (await import('./children/explore.js')).runClientAlone,
  'explore-worker': async () => (await import('./children/explore-worker.js')).exploreWorker,
  failover: async () => (await import('./children/failover.js')).failOver,
  'idle-heap': async () => (await import('./children/idle-heap.js')).idleHeap,
  jumps: async () => (await import('./children/jumps.js')).skipMinutes,
  'jumps-application': async () => (await import('./children/jumps.js')).serveApplication,
  'jumps-floor': async () => (await import('./children/jumps.js')).workWithoutWaits,
  'long-advance': async () => (await import('./children/long-advance.js')).advanceLong,
  'long-real-advance': async () => (await import('./children/long-advance.js')).advanceLongInRealTime,
  'one-server': async () => (await import('./children/valkey-wasm.js')).useOneServer,
  'outage-wait': async () => (await import('./children/outage-wait.js')).waitThroughOutages,
  'read-snapshot': async () => (await import('./children/read-snapshot.js')).seedFromDump,
  rollback: async () => (await import('./children/rollback.js')).rollBack,
  scale: async () => (await import('./children/scale.js')).scale,
  server: async () => (await import('./children/server.js')).serve,
  'standalone-server': async () => (await import('./children/standalone-server.js')).serveStandalone,
  'virtual-time': async () => (await import('./children/virtual-time.js')).runInVirtualTime,
} as const satisfies Record<string, () => Promise<(args: readonly string[]) => Promise<unknown>>>;

export type ChildRole = keyof typeof ROLES;

/** Runs the role and sends its result to the parent. The process exits by itself when nothing is left to do. */
export async function runChildRole([role, ...args]: readonly string[]): Promise<void> {
  if (role === undefined || !(role in ROLES)) throw new Error(`there is no role ${role}`);
  const run = await ROLES[role as ChildRole]();
  const result = await run(args);
  // A server role ends when its parent disconnects, so there is nobody to send a result to.
  if (!process.connected) return;
  process.send?.(result);
  process.disconnect();
}

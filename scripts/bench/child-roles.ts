/** What a child process of the benchmark does, by name. Each role is loaded on its own, so that no other one costs it anything. */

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
  'long-advance': async () => (await import('./children/long-advance.js')).advanceLong,
  'long-real-advance': async () => (await import('./children/long-advance.js')).advanceLongInRealTime,
  'outage-wait': async () => (await import('./children/outage-wait.js')).waitThroughOutages,
  'read-snapshot': async () => (await import('./children/read-snapshot.js')).seedFromDump,
  rollback: async () => (await import('./children/rollback.js')).rollBack,
  scale: async () => (await import('./children/scale.js')).scale,
  server: async () => (await import('./children/server.js')).serve,
  'virtual-time': async () => (await import('./children/virtual-time.js')).runInVirtualTime,
} as const satisfies Record<string, () => Promise<(args: readonly string[]) => Promise<unknown>>>;

export type ChildRole = keyof typeof ROLES;

/** Runs the role and sends what it gives to the parent; the process ends by itself when nothing is left to do. */
export async function runChildRole([role, ...args]: readonly string[]): Promise<void> {
  if (role === undefined || !(role in ROLES)) throw new Error(`there is no role ${role}`);
  const run = await ROLES[role as ChildRole]();
  const result = await run(args);
  // A server runs until its parent hung up: nobody listens any more.
  if (!process.connected) return;
  process.send?.(result);
  process.disconnect();
}

/** snapshot() and restore() on any backend. Loaded at the first use of either. */

import type { RealTimePump } from '../../../io/real-time-pump.js';
import type { ClusterSnapshot } from '../../../protocol/types/snapshot.js';
import { restoreBuiltIn, snapshotBuiltIn } from './built-in-data.js';
import { checkSnapshot } from './format.js';
import { type DataNodes, Masters } from './masters.js';
import { ServerData } from './server-data.js';

export async function takeSnapshot(deployment: DataNodes, pump: RealTimePump): Promise<ClusterSnapshot> {
  pump.sync();
  const masters = new Masters('snapshot()', deployment);
  return isBuiltIn(deployment) ? snapshotBuiltIn(masters) : await new ServerData(masters, pump).snapshot();
}

export async function restoreSnapshot(
  deployment: DataNodes,
  pump: RealTimePump,
  saved: ClusterSnapshot,
): Promise<void> {
  checkSnapshot(saved);
  if (isBuiltIn(deployment))
    pump.input(() => restoreBuiltIn(new Masters('restore()', deployment), saved, pump));
  else await new ServerData(new Masters('restore()', deployment), pump).restore(saved);
}

function isBuiltIn({ nodes }: DataNodes): boolean {
  return nodes.every(({ instance }) => instance.builtIn !== null);
}

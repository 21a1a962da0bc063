/** snapshot() and restore() on any backend. Loaded at the first use of either. */

import type { ClusterSnapshot } from '../../../../api/types/snapshot.js';
import type { Kit } from '../../kit.js';
import { restoreBuiltIn, snapshotBuiltIn } from './built-in-data.js';
import { checkSnapshot } from './format.js';
import { Masters } from './masters.js';
import { ServerData } from './server-data.js';

export async function takeSnapshot(kit: Kit): Promise<ClusterSnapshot> {
  const { pump, backend, nodes } = kit;
  kit.assertRunning();
  pump.sync();
  const masters = new Masters('snapshot()', nodes);
  return backend.kind === 'built-in'
    ? snapshotBuiltIn(masters)
    : await new ServerData(masters, pump).snapshot();
}

export async function restoreSnapshot(kit: Kit, saved: ClusterSnapshot): Promise<void> {
  const { pump, backend, nodes } = kit;
  kit.assertRunning();
  checkSnapshot(saved);
  if (backend.kind === 'built-in')
    pump.input(() => restoreBuiltIn(new Masters('restore()', nodes), saved, pump));
  else await new ServerData(new Masters('restore()', nodes), pump).restore(saved);
  // This lets the replicas receive the restored keys from their masters.
  await kit.time.advance(0);
}

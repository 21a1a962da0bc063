/** snapshot() and restore() on any backend. Loaded at the first use of either. */

import type { ClusterSnapshot } from '../../../../api/types/snapshot.js';
import type { Kit } from '../../kit.js';
import { restoreBuiltIn, snapshotBuiltIn } from './built-in-data.js';
import { checkSnapshot } from './format.js';
import { DataMasters } from './masters.js';
import { RealServerSnapshots } from './server-data.js';

export async function takeSnapshot(kit: Kit): Promise<ClusterSnapshot> {
  const { clockController, backend, nodes } = kit;
  kit.assertRunning();
  clockController.sync();
  const masters = new DataMasters('snapshot()', nodes);
  return backend.kind === 'built-in'
    ? snapshotBuiltIn(masters)
    : await new RealServerSnapshots(masters, clockController).snapshot();
}

export async function restoreSnapshot(kit: Kit, saved: ClusterSnapshot): Promise<void> {
  const { clockController, backend, nodes } = kit;
  kit.assertRunning();
  checkSnapshot(saved);
  if (backend.kind === 'built-in')
    clockController.input(() => restoreBuiltIn(new DataMasters('restore()', nodes), saved, clockController));
  else await new RealServerSnapshots(new DataMasters('restore()', nodes), clockController).restore(saved);
  // This lets the replicas receive the restored keys from their masters.
  await kit.time.advance(0);
}

/** Saves nodes.conf and handles a failure to do so (cluster.c, clusterSaveConfig and clusterSaveConfigOrDie). */
import { since } from '../../releases/since.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { captureNodesConf } from './nodes-conf.js';

const logsSaveErrors = since('7.2');

/** Saves nodes.conf and clears the pending save. @returns the error text, or null on success. */
export function saveConfig(state: ClusterState, fsync: boolean): string | null {
  state.todo &= ~BeforeSleepFlag.SAVE_CONFIG;
  if (fsync) state.todo &= ~BeforeSleepFlag.FSYNC_CONFIG;
  try {
    state.host.saveNodesConf(captureNodesConf(state, state.host.version), fsync);
    return null;
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    // Redis writes a temporary file and renames it. If nodes.conf is a directory, the rename is what fails.
    const step = reason === 'Is a directory' ? 'rename tmp' : 'open temp';
    if (logsSaveErrors(state.version))
      state.host.log('warning', `Could not ${step} cluster config file: ${reason}`);
    return reason;
  }
}

/** As saveConfig, but a failure stops the node. */
export function saveConfigOrDie(state: ClusterState, fsync: boolean): void {
  const failure = saveConfig(state, fsync);
  if (failure === null) return;
  state.host.log('warning', "Fatal: can't update cluster config file.");
  state.fatalError ??= `can't update cluster config file: ${failure}`;
}

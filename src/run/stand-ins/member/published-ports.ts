/**
 * Asks the launcher to release the published port of a Compose service, before a server of the suite binds
 * it.
 */
import { beforeBindListeners, heldPorts } from '../../../interception/addresses/own-servers.js';
import type { Journal } from '../../member/journal.js';

// The original Atomics.wait() is saved here, because it is later patched to follow the shared clock.
const { wait } = Atomics;
/**
 * A port's release is awaited for up to 5 s. A running launcher reads the request within a quarter of a
 * second.
 */
const [POLL_MS, MAX_POLLS] = [5, 1000];

/**
 * Makes servers in this thread ask the launcher to release their port. Call it before the journal is first
 * read.
 */
export function claimPublishedPorts(journal: Journal): void {
  journal.onEntry((entry) => {
    if (entry.kind === 'published' && entry.state === 'open') heldPorts.add(entry.port);
    if (entry.kind === 'published' && entry.state === 'closed') heldPorts.delete(entry.port);
  });
  beforeBindListeners.add((port) => {
    if (heldPorts.has(port)) journal.append({ kind: 'published', port, state: 'wanted' });
    for (let polls = 0; heldPorts.has(port) && polls < MAX_POLLS; polls++) {
      wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
      journal.catchUp();
    }
  });
}

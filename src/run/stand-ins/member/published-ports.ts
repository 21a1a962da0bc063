/** Asks the launcher for the published port of a Compose service, before a server of the suite binds it. */
import { beforeBind } from '../../../kit/addresses/own-servers.js';
import type { Journal } from '../../member/journal.js';

// It is saved by value, since the member replaces Atomics.wait().
const { wait } = Atomics;
/** The launcher reads the journal four times a second, unless it has ended. */
const [POLL_MS, MAX_POLLS] = [5, 1000];

/** Call it before the journal is first read. */
export function claimPublishedPorts(journal: Journal): void {
  const open = new Set<number>();
  journal.onEntry((entry) => {
    if (entry.kind === 'published' && entry.state === 'open') open.add(entry.port);
    if (entry.kind === 'published' && entry.state === 'closed') open.delete(entry.port);
  });
  beforeBind.add((port) => {
    if (open.has(port)) journal.append({ kind: 'published', port, state: 'wanted' });
    for (let polls = 0; open.has(port) && polls < MAX_POLLS; polls++) {
      wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
      journal.catchUp();
    }
  });
}

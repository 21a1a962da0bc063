/**
 * A client that is made at import connects before the suite has started its server, and is redirected to the launcher's nodes. Without
 * `run` it would have tried again until that server was up. So its connection is closed when a stand-in or a spawned
 * server takes the address.
 */
import { RedirectedSockets } from '../../kit/guard/redirected-sockets.js';
import { addressIn } from '../../kit/routing/connect.js';
import { joinRouter } from '../../kit/routing/router.js';
import type { Journal } from './journal.js';
import type { Redirects } from './redirects.js';

export function closeEarlyClients(journal: Journal, redirects: Redirects): void {
  const sockets = new RedirectedSockets();
  joinRouter({
    isLast: true,
    rulesFor: () => [],
    onRouted: (socket, options) => sockets.note(socket, addressIn(options), redirects.boundary.book),
  });
  redirects.boundary.onServer = (address) => journal.append({ kind: 'taken', address });
  journal.onEntry((entry) => {
    if (entry.kind !== 'taken') return;
    const { address } = entry;
    if (sockets.closeAt(address)) {
      journal.appendOnce({
        kind: 'notice',
        text: `A client had connected to ${address} before the suite started its server there, and had reached the launcher's nodes. Its connection was closed, so that it can reconnect. What it had written stays on those nodes. To avoid this, list the address in the option passThrough.`,
      });
    }
  });
}

/**
 * Follows the database connections that are opened in real time, as in the `beforeAll` hooks of a file with a
 * fixture. A protocol can only be read from its start, and drills need to know that such a pool is idle.
 */
import { isSocketTapped, patchTlsUpgrades } from '../../../runtime/net/socket-tap.js';
import { Patches } from '../../../runtime/patches.js';
import { joinRouter } from '../../routing/router.js';
import { DatabaseConnections } from '../../waiting/databases/databases.js';

const owner = {
  activity: 0,
  isActive: false,
  clock: {
    get dateMs() {
      return Date.now();
    },
  },
};

export const earlyDatabases = { owner, connections: new DatabaseConnections(owner) };

/** @returns a function that ends this. */
export function followEarlyDatabases(): () => void {
  const patches = new Patches().apply(patchTlsUpgrades);
  patches.onUndo(
    joinRouter({
      isLast: true,
      rulesFor: () => [],
      onRealConnection(socket, _options, isRouted) {
        if (!isRouted && !isSocketTapped(socket)) earlyDatabases.connections.follow(socket);
      },
    }),
  );
  return () => patches.undo();
}

/** The host of a node that only holds the sessions of a relay: it runs no command and connects to nothing. */
import { MemoryStorage } from '../../network/memory-storage.js';
import type { NodeHost } from '../../node/ports.js';
import type { Random } from '../../time/random.js';
import type { Instance } from '../backend.js';

export function inertHost(
  server: Pick<Instance, 'network' | 'gate'> & Pick<NodeHost, 'emit'>,
  random: Random,
  nodesConf: Uint8Array,
): NodeHost {
  const storage = new MemoryStorage();
  storage.write('nodes.conf', nodesConf, false);
  const nothing = (): null => null;
  return {
    get gate() {
      return server.gate;
    },
    clock: server.network.clock,
    random,
    storage,
    scripting: null,
    configFile: null,
    processId: 1,
    emit: (event) => server.emit(event),
    connectBlocking: () => 'refused',
    connectBus: nothing,
    connectStream: nothing,
    log: nothing,
    freeze: nothing,
    continueScript: nothing,
    endScript: nothing,
    exit: nothing,
    restart: nothing,
  };
}

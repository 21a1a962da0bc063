/** Records the ports that the containers of Testcontainers publish. They are chosen at random, so no option can list them. */

import { canonicalHost } from '../../kit/routing-rules/hosts.js';
import { watchModules } from '../../runtime/module-loads.js';
import { Patches } from '../../runtime/patches.js';
import type { PatchHandler } from '../../runtime/registry.js';
import type { AddressBook } from './address-book.js';

const STARTED_CONTAINER = /[\\/]started-generic-container\.js$/;

export function trackContainerPorts(patches: Patches, bookOf: () => AddressBook | undefined): void {
  const recordPort: PatchHandler = (real, self, args) => {
    const port = real.apply(self, args) as number;
    const address = { host: canonicalHost((self as { getHost(): string }).getHost()), port };
    const own = bookOf()?.own;
    if (own?.stateOf(address) !== 'server') own?.opened(address);
    return port;
  };
  watchModules(patches, STARTED_CONTAINER, (_path, { exports }) => {
    const root = Object(exports).StartedGenericContainer;
    if (typeof root !== 'function') return;
    // A separate Patches object is used, because the long-lived one would keep each Jest sandbox in memory.
    const own = new Patches();
    own.intercept('StartedGenericContainer.prototype.getMappedPort', recordPort, root);
    own.intercept('StartedGenericContainer.prototype.getFirstMappedPort', recordPort, root);
  });
}

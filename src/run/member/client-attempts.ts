/** Tells the launcher what clients expect and which connections fail, for its advice at the end and for drills. */
import { type EventEmitter, errorMonitor } from 'node:events';
import { AttemptStreaks } from '../../drills/attempt-streaks.js';
import type { AddressBook } from '../../interception/addresses/address-book.js';
import { type ExpectedTopology, expectedTopologyAt } from '../../interception/guard/expected-topology.js';
import { addressInOptions } from '../../interception/routing/connect.js';
import { currentRoutingRules, joinRouter } from '../../interception/routing/router.js';
import { firstRuleResult } from '../../kit/routing-rules/rule.js';
import { connectArguments } from '../../runtime/internals/sockets.js';
import type { Patches } from '../../runtime/patches.js';
import type { Journal } from './journal.js';

export function reportClientAttempts(patches: Patches, journal: Journal): void {
  reportStorms(journal);
  const ports = new WeakMap<object, number>();
  function onError(this: object, { code }: NodeJS.ErrnoException): void {
    const port = ports.get(this) ?? 0;
    if (port > 0 && ['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN'].includes(code ?? ''))
      journal.appendOnce({ kind: 'refused', port });
  }
  patches.intercept('net.Socket.prototype.connect', (real, self, args) => {
    const socket = self as EventEmitter;
    const { host, port } = addressInOptions(connectArguments(args)[0]);
    // An ioredis Cluster looks up the hostname of a seed, and then connects to the made-up IP address.
    const address = {
      host: firstRuleResult(currentRoutingRules(), (rule) => rule.realHostOf?.(host)) ?? host,
      port,
    };
    if (!ports.has(socket)) socket.on(errorMonitor, onError);
    ports.set(socket, port);
    const expectation = expectedTopologyAt(address);
    if (expectation !== null) journal.appendOnce({ kind: 'expected', expectation });
    return real.apply(self, args);
  });
}

/** Single attempts would flood the journal. Each port has its own streak, since only the launcher knows those of the nodes. */
function reportStorms(journal: Journal): void {
  const streaks = new Map<number, AttemptStreaks>();
  joinRouter({
    rulesFor: () => [],
    onAttempt: (socket, options, isRouted) => {
      const { port } = addressInOptions(options);
      const streak = streaks.get(port) ?? new AttemptStreaks(() => performance.now());
      streaks.set(port, streak);
      const storm = streak.add(socket);
      if (storm !== null) journal.append({ kind: 'storm', port, isRouted, storm });
    },
  });
}

/**
 * Tells the launcher which addresses a native client, such as valkey-glide, connects to. The errors of such a
 * client cannot be observed. But this package refuses every unknown address, so those are reported as
 * refused.
 */
export function reportNativeClientAttempt(
  journal: Journal,
  book: AddressBook,
  expectation: ExpectedTopology,
): void {
  journal.appendOnce({ kind: 'expected', expectation });
  for (const address of expectation.addresses)
    if (book.listOf(address) === undefined && !book.isMeantAsReal(address))
      journal.appendOnce({ kind: 'refused', port: address.port });
}

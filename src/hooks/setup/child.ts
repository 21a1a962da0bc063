/** In a Node.js child of a test, or in its worker thread: leads the application's addresses to the nodes of the parent. */
import { Socket } from 'node:net';
import { NameTable } from '../../kit/testkit/names/name-table.js';
import { applyEverywhere } from '../../kit/virtual-time/named-sockets.js';
import { AddressBook, type AddressBookData, nodeAt } from './address-book.js';
import type { Address } from './environment.js';

export const INHERITED = 'REDIS_TEST_CLUSTER_REDIRECTS';
/** It never resolves, and the client's error says why. */
export const UNREACHABLE_HOST = 'redis-test-cluster-cannot-answer-a-synchronous-child.invalid';

/** The parent's redirects at the time when it started the child. */
export interface Inheritance extends AddressBookData {
  readonly lists: Record<string, readonly Address[]>;
  readonly deployments: readonly { readonly ca: string | null; readonly ports: readonly number[] }[];
  /** The parent waits in spawnSync() or the like, so its nodes do not run. */
  readonly isBlocked: boolean;
}

/** On an object that all copies of this module share: the preloaded one is a bundle of its own. */
const UNDO = Symbol.for('redis-test-cluster.child');

/** @returns false if no test has started this process or thread. */
export function followParent(): boolean {
  const text = process.env[INHERITED];
  if (!text) return false;
  if (!Reflect.has(Socket, UNDO))
    Reflect.set(Socket, UNDO, applyEverywhere(tableOf(JSON.parse(text) as Inheritance)));
  return true;
}

/** For a test runner that a test has started, which has nodes of its own. */
export function leaveParent(): void {
  (Reflect.get(Socket, UNDO) as (() => void) | undefined)?.();
  Reflect.deleteProperty(Socket, UNDO);
}

function tableOf(inherited: Inheritance): NameTable {
  const book = new AddressBook(inherited);
  const table = new NameTable();
  const deploymentAt = (port: number) => inherited.deployments.find(({ ports }) => ports.includes(port));
  table.setRecord(UNREACHABLE_HOST, () => ({ error: 'ENOTFOUND' }));
  table.redirects = {
    routeOf(host, port) {
      const place = book.placeOf({ host, port });
      if (place === undefined) return undefined;
      if (inherited.isBlocked) {
        process.emitWarning(
          `${host}:${port} is refused: the nodes run in the test's thread, which is waiting for this process. Start it with spawn() or exec(), not with their Sync forms.`,
          'RedisTestClusterWarning',
        );
        return 'refused';
      }
      const address = nodeAt(place, inherited.lists[place[0]]);
      return address === 'refused' ? address : { address };
    },
    hasName: (name) => book.hasName(name),
    tlsAt(host, port) {
      const ca = host === 'localhost' ? deploymentAt(port)?.ca : undefined;
      return ca === undefined ? undefined : ca === null ? 'plain' : { ca };
    },
  };
  return table;
}

/** The redirects that a child process or a worker thread gets from its parent, and what they mean there. */
import { existsSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import { warnOnce } from '../../runtime/warn-once.js';
import {
  type AddressBook,
  type AddressBookData,
  keyOf,
  nodeAt,
  reasonFor,
} from '../addresses/address-book.js';
import type { Variables } from '../addresses/environment.js';
import { NO_NODES, type Nodes, type NodesData } from '../addresses/nodes.js';
import type { Replacement } from '../addresses/urls.js';
import type { Address } from '../routing/hosts.js';
import type { TlsShortcut } from '../routing/rule.js';
import type { Ticket } from './preload.js';

/** The variable of a process, and the key in the environment data of a thread. */
export const INHERITED = 'REDIS_TEST_CLUSTER_REDIRECTS';
/** It never resolves, and the client's error says why. */
const BLOCKED_HOST = 'redis-test-cluster-cannot-answer-a-synchronous-child.invalid';
const STARTING_HOST = 'redis-test-cluster-was-still-starting.invalid';
/** For a program that is to be refused. */
export const NOWHERE_ADDRESS = { host: '127.0.0.1', port: 1, isSecure: false };

/** The parent's redirects at the time when it started the child. */
export interface Inheritance {
  /** It is used if the journal is gone. */
  readonly book?: AddressBookData;
  readonly nodes: NodesData;
  /** The journal through which the child and the test file stay informed of each other. */
  readonly family?: string | undefined;
  /** The publications in that journal up to this one are no newer than `nodes`. */
  readonly version?: number;
  /** Set if the nodes were still starting: the lists whose nodes will have TLS. */
  readonly starting?: { readonly secureLists: readonly string[] };
  /** An ancestor waits in spawnSync() or the like, so its nodes do not run. */
  readonly isBlocked: boolean;
  /** The nodes cannot be found, so every connection to Redis is refused. */
  readonly isCutOff?: boolean | undefined;
  /** The NODE_OPTIONS that the child was given, without our preload; null if it had none. */
  readonly nodeOptions?: string | null;
  /** Set under `redis-test-cluster run`. */
  readonly launcher?: LauncherLink | undefined;
}

/** The redirects of the code that starts a child. */
export interface Parent {
  readonly book: AddressBook;
  readonly isInherited: boolean;
  catchUp(): void;
  handOver(environment: Variables, isSynchronous: boolean): Inheritance;
}

/** How a child finds the launcher of its process tree. */
export interface LauncherLink {
  readonly folder: string;
  /** Names this start of a child, so that the launcher can tell when it has joined. Empty: unknown. Null: the thread gets only the redirects. */
  readonly token: string | null;
  /** False in the child of a test file that has nodes of its own. */
  readonly usesItsNodes: boolean;
  /** Variables that a program other than Node.js gets, because it has no redirects. Node.js descendants do not see them. */
  readonly variables: Variables;
}

/** @param boundary that of the parent. @param environment that of the child. */
export type LinkSource = (boundary: object, environment: Variables) => LauncherLink | undefined;

export function inheritedNodes(book: AddressBook, data: NodesData, isBlocked: boolean): Nodes {
  const names = new Set(Object.keys(data.announced).map((key) => key.slice(0, key.lastIndexOf(':'))));
  return {
    rules: [],
    runInThisThread: false,
    routeOf(address) {
      const announced = data.announced[keyOf(address)];
      const place = announced ?? book.placeOf(address);
      if (place === undefined) return undefined;
      if (isBlocked) {
        warnOnce(
          `${keyOf(address)} is refused: the nodes run in the test's thread, which is waiting for this ${isMainThread ? 'process. Start it with spawn() or exec(), not with their Sync forms' : 'thread, as it does for the hooks of module.register()'}.`,
        );
        return { route: 'refused', why: 'the nodes wait for this process' };
      }
      const node = nodeAt(place, data.lists[place[0]]);
      const why = announced === undefined ? reasonFor(place, address.port) : 'the nodes announce it';
      return { route: node === 'refused' ? node : { address: node }, why };
    },
    announces: (name) => names.has(name),
    tlsAt: (host, port) => (host === 'localhost' ? tlsOf(data, port) : undefined),
    describe: () => data,
  };
}

/** For a program that has no guard. */
export function replacementOf(book: AddressBook, { nodes, starting, isBlocked }: Inheritance): Replacement {
  return (address: Address) => {
    const place = nodes.announced[keyOf(address)] ?? book.placeOf(address);
    if (place === undefined) return undefined;
    // A client of nodes that cannot answer would hang for good.
    if (isBlocked || starting !== undefined)
      return { host: isBlocked ? BLOCKED_HOST : STARTING_HOST, port: address.port, isSecure: false };
    const node = nodeAt(place, nodes.lists[place[0]]);
    if (node === 'refused') return NOWHERE_ADDRESS;
    return { ...node, isSecure: tlsOf(nodes, node.port) !== 'plain' };
  };
}

/** The names that replacementOf() gives out. A lookup of one is not sent to DNS. */
export function isPlaceholder(name: string): boolean {
  return name === BLOCKED_HOST || name === STARTING_HOST;
}

function tlsOf({ deployments }: NodesData, port: number): TlsShortcut | undefined {
  const ca = deployments.find(({ ports }) => ports.includes(port))?.ca;
  return ca === undefined ? undefined : ca === null ? 'plain' : { ca };
}

export function ticketOf({ launcher, family = '', isBlocked }: Inheritance): Ticket {
  if (launcher?.usesItsNodes === true) return { run: launcher.folder };
  return { run: launcher?.folder, file: family, blocked: isBlocked ? '1' : undefined };
}

/** For a process that the guard has not started itself, or that has lost the variable INHERITED on its way. */
export function inheritanceOf({ run, file, blocked }: Ticket): Inheritance {
  const hasLauncher = run !== undefined && existsSync(run);
  const usesItsNodes = file === undefined;
  return {
    family: file,
    ...(blocked === undefined && { starting: { secureLists: [] } }),
    nodes: NO_NODES,
    isBlocked: blocked !== undefined,
    isCutOff: usesItsNodes ? !hasLauncher : !existsSync(file),
    launcher: hasLauncher ? { folder: run, token: '', usesItsNodes, variables: {} } : undefined,
  };
}

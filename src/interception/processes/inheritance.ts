/** The redirects that a child process or a worker thread gets from its parent, and what they mean there. */
import { existsSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import type { Address } from '../../kit/routing-rules/hosts.js';
import type { RedirectedTlsMode } from '../../kit/routing-rules/rule.js';
import { warnOnce } from '../../runtime/warn-once.js';
import {
  type AddressBook,
  type AddressBookData,
  addressKeyOf,
  nodeOfTarget,
  redirectReasonOf,
} from '../addresses/address-book.js';
import type { Variables } from '../addresses/environment.js';
import { NO_NODES, type RedirectNodes, type SerializedNodes } from '../addresses/nodes.js';
import type { AddressMapper } from '../addresses/urls.js';
import type { PreloadPaths } from './preload.js';

/** The name of the environment variable, or of a thread's environment data, that carries the redirects. */
export const REDIRECTS_VARIABLE = 'REDIS_TEST_CLUSTER_REDIRECTS';
/**
 * The hostname that a synchronous child gets for Redis. It never resolves, and explains the client's error.
 */
const BLOCKED_HOST = 'redis-test-cluster-cannot-answer-a-synchronous-child.invalid';
const STARTING_HOST = 'redis-test-cluster-was-still-starting.invalid';
export const NO_NODES_HOST = 'redis-test-cluster-has-no-nodes-outside-of-test-files.invalid';
/** A closed port, which is given to a program whose connection must be refused. */
export const CLOSED_ADDRESS = { host: '127.0.0.1', port: 1, isSecure: false };

/** What a child process gets from its parent at its start: which Redis addresses lead to which nodes. */
export interface InheritedRedirects {
  /** A copy of the parent's address book, which is used if the journal file is gone. */
  readonly book?: AddressBookData;
  readonly nodes: SerializedNodes;
  /** The path of the journal file through which the child and the test file exchange updates. */
  readonly family?: string | undefined;
  /** The journal's version when `nodes` was captured. The child ignores node updates up to this version. */
  readonly version?: number;
  /** Present if the nodes were still starting. `secureLists` names the lists of nodes that will use TLS. */
  readonly starting?: { readonly secureLists: readonly string[] };
  /**
   * Whether the process with the nodes is blocked in a call such as spawnSync(), so that they cannot answer.
   */
  readonly isBlocked: boolean;
  /** Whether the parent's nodes cannot be found, so that every connection to Redis is refused. */
  readonly isCutOff?: boolean | undefined;
  /** The NODE_OPTIONS that the child was given, without our preload; null if it had none. */
  readonly nodeOptions?: string | null;
  /** The link to the launcher. It is present only under `redis-test-cluster run`. */
  readonly launcher?: LauncherLink | undefined;
}

/**
 * The test file or process that starts a child. It provides the address redirects that the child inherits.
 */
export interface RedirectParent {
  readonly book: AddressBook;
  readonly isInherited: boolean;
  catchUp(): void;
  handOver(environment: Variables, isSynchronous: boolean): InheritedRedirects;
}

/** How a child finds the launcher of its process tree. */
export interface LauncherLink {
  readonly folder: string;
  /**
   * An id for this spawn. The child sends it to `redis-test-cluster run`, which then knows that this child
   * has connected. It is '' if the spawn was not observed. It is null for a thread that must not connect,
   * such as the module loader thread.
   */
  readonly token: string | null;
  /** Whether the child uses the launcher's nodes. It is false if its test file has nodes of its own. */
  readonly usesItsNodes: boolean;
  /**
   * Variables such as REDIS_URL that are added for a program other than Node.js, whose sockets cannot be
   * redirected. If that program starts Node.js, they are removed there.
   */
  readonly variables: Variables;
  /** The journal to which the child, if it is a shell, reports the jobs that it starts with `&`. */
  readonly jobJournal?: string | undefined;
}

/**
 * Returns what a new child needs to connect to the `redis-test-cluster run` process, if there is one. It
 * takes the parent's address redirects and the child's environment.
 */
export type LauncherLinkSource = (redirector: object, environment: Variables) => LauncherLink | undefined;

export function inheritedNodes(book: AddressBook, data: SerializedNodes, isBlocked: boolean): RedirectNodes {
  const names = new Set(Object.keys(data.announced).map((key) => key.slice(0, key.lastIndexOf(':'))));
  return {
    rules: [],
    runInThisThread: false,
    routeOf(address) {
      const announced = data.announced[addressKeyOf(address)];
      const target = announced ?? book.placeOf(address);
      if (target === undefined) return undefined;
      if (isBlocked) {
        warnOnce(
          `${addressKeyOf(address)} is refused: the nodes run in the test's thread, which is waiting for this ${isMainThread ? 'process. Start it with spawn() or exec(), not with their Sync forms' : 'thread, as it does for the hooks of module.register()'}.`,
        );
        return { route: 'refused', why: 'the nodes wait for this process' };
      }
      const node = nodeOfTarget(target, data.lists[target[0]]);
      const why = announced === undefined ? redirectReasonOf(target, address.port) : 'the nodes announce it';
      return { route: node === 'refused' ? node : { address: node }, why };
    },
    announces: (name) => names.has(name),
    tlsAt: (host, port) => (host === 'localhost' ? tlsOf(data, port) : undefined),
    describe: () => data,
  };
}

/**
 * Returns the mapping from redirected to real addresses, for a program whose sockets cannot be intercepted.
 */
export function inheritedAddressMapper(
  book: AddressBook,
  { nodes, starting, isBlocked }: InheritedRedirects,
): AddressMapper {
  return (address: Address) => {
    const target = nodes.announced[addressKeyOf(address)] ?? book.placeOf(address);
    if (target === undefined) return undefined;
    if (book.data.runnerFolders !== undefined)
      return { host: NO_NODES_HOST, port: address.port, isSecure: false };
    // While the nodes cannot answer, the client gets an unresolvable host, so that it fails instead of
    // hanging.
    if (isBlocked || starting !== undefined)
      return { host: isBlocked ? BLOCKED_HOST : STARTING_HOST, port: address.port, isSecure: false };
    const [list] = target;
    const endpoint = book.hasSeveralAddresses(list) ? undefined : nodes.endpoints?.[list];
    const node = endpoint ?? nodeOfTarget(target, nodes.lists[list]);
    if (node === 'refused') return CLOSED_ADDRESS;
    return { ...node, isSecure: tlsOf(nodes, node.port) !== 'plain' };
  };
}

/**
 * Whether a hostname is one of the unresolvable placeholders of inheritedAddressMapper(), which are not sent
 * to DNS.
 */
export function isPlaceholderHost(name: string): boolean {
  return name === BLOCKED_HOST || name === STARTING_HOST || name === NO_NODES_HOST;
}

function tlsOf({ deployments }: SerializedNodes, port: number): RedirectedTlsMode | undefined {
  const ca = deployments.find(({ ports }) => ports.includes(port))?.ca;
  return ca === undefined ? undefined : ca === null ? 'plain' : { ca };
}

export function preloadPathsOf({ launcher, family = '', isBlocked }: InheritedRedirects): PreloadPaths {
  if (launcher?.usesItsNodes === true) return { run: launcher.folder };
  return { run: launcher?.folder, file: family, blocked: isBlocked ? '1' : undefined };
}

/**
 * Rebuilds the inherited redirects from the preload flag, in a process that did not get the variable
 * REDIS_TEST_CLUSTER_REDIRECTS.
 */
export function redirectsFromPreload({ run, file, blocked }: PreloadPaths): InheritedRedirects {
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

/**
 * Keeps a test file and its Node.js descendants informed of each other, through a journal in a temporary file. They share the address
 * book. The descendants learn where the nodes are and which hostnames they have, and the test file learns their logins and their warnings.
 */
import { constants, existsSync, fstatSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { holdProcessFor, realMonotonicMs, startRealTimer } from '../../runtime/natives.js';
import { withRealFiles } from '../../runtime/real-files.js';
import type { AddressBook } from '../addresses/address-book.js';
import { type NamesData, NO_NODES, type Nodes, type NodesData } from '../addresses/nodes.js';
import { warningListeners, warnOnce } from '../guard/warnings.js';
import type { Address } from '../routing/hosts.js';
import { JournalFile } from './journal.js';
import { type BookEntry, shareBook } from './shared-book.js';
import { acceptLogins, type LoginsEntry, shareLogins } from './shared-logins.js';

type Entry =
  | BookEntry
  | LoginsEntry
  | { readonly kind: 'nodes'; readonly nodes: NodesData }
  | { readonly kind: 'names'; readonly names: NamesData }
  | { readonly kind: 'warning'; readonly message: string; readonly topic: string; readonly stderr: string };

const POLL_MS = 10;
/** A parent that was killed leaves the file behind. Containers take the longest to start. */
const PATIENCE_MS = 120_000;

/** The side of the test file. */
export class FamilyHead {
  readonly path = join(mkdtempSync(join(tmpdir(), 'redis-test-cluster-')), 'journal');
  announcements = 0;
  #lastNodes = '';
  readonly #journal = new JournalFile<Entry>(openSync(this.path, 'a+', 0o600));
  readonly #endings: readonly (() => void)[];

  constructor(book: AddressBook, nodesOf: () => Nodes | null) {
    this.#endings = [shareBook(book, this.#journal), acceptLogins(this.#journal, nodesOf)];
    this.#journal.onEntry((entry) => {
      // The test may have captured the stderr of its child, and never shows it.
      if (entry.kind === 'warning' && entry.stderr !== identityOfStderr())
        warnOnce(`In a child process: ${entry.message}`, entry.topic);
    });
    process.on('exit', this.end);
  }

  catchUp(): void {
    this.#journal.catchUp();
  }

  /** The descendants keep what they know. */
  readonly end = (): void => {
    process.off('exit', this.end);
    this.catchUp();
    for (const end of this.#endings) end();
    this.#journal.close();
    try {
      withRealFiles(() => rmSync(dirname(this.path), { recursive: true, force: true }));
    } catch {
      // On Windows, a child that is still running keeps the file.
    }
  };

  /** Tells the descendants where the nodes are, unless that is no news. */
  announce(nodes: NodesData): void {
    const text = JSON.stringify(nodes);
    if (text === this.#lastNodes) return;
    this.#lastNodes = text;
    this.announcements++;
    this.#journal.append({ kind: 'nodes', nodes });
  }

  announceNames(names: NamesData): void {
    this.#journal.append({ kind: 'names', names });
  }
}

/** The side of a descendant. */
export class FamilyMember {
  readonly path: string;
  /** These three are as of the last catchUp(). */
  names: NamesData | null = null;
  nodes: NodesData | null = null;
  announcements = 0;
  readonly #journal: JournalFile<Entry>;

  /** @throws if the tests of the file have ended. */
  constructor(path: string, book: AddressBook) {
    const journal = new JournalFile<Entry>(openSync(path, constants.O_RDWR | constants.O_APPEND));
    this.path = path;
    this.#journal = journal;
    shareBook(book, journal);
    journal.onEntry((entry) => {
      if (entry.kind === 'names') this.names = entry.names;
      if (entry.kind !== 'nodes') return;
      this.nodes = entry.nodes;
      this.announcements++;
    });
    warningListeners.add((message, topic) =>
      journal.append({ kind: 'warning', message, topic, stderr: identityOfStderr() }),
    );
  }

  /** For a descendant that began while the nodes were starting. Null until they have started. */
  get lateNodes(): NodesData | null {
    this.catchUp();
    return this.nodes ?? (existsSync(this.path) ? null : NO_NODES);
  }

  catchUp(): void {
    this.#journal.catchUp();
  }

  async awaitNodes(): Promise<NodesData> {
    const endMs = realMonotonicMs() + PATIENCE_MS;
    while (this.lateNodes === null && realMonotonicMs() < endMs)
      await holdProcessFor(new Promise<void>((wake) => startRealTimer(POLL_MS, wake)));
    return this.lateNodes ?? NO_NODES;
  }

  /** This process may have loaded them from a .env file of its own. @param address null: for every address in the variables. */
  shareLogins(address: Address | null, variables = process.env): void {
    shareLogins(this.#journal, address, variables);
  }
}

function identityOfStderr(): string {
  try {
    const { dev, ino } = fstatSync(2);
    return `${dev}:${ino}`;
  } catch {
    return '';
  }
}

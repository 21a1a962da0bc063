/**
 * The entries of the journal, an append-only file that a group of processes shares. The process that runs the
 * nodes is called the head. It is a test file's process or `redis-test-cluster run`, and it publishes the
 * nodes' addresses and hostnames. Its Node.js descendants are called members, and report their clients'
 * credentials. Both sides update one table of redirected addresses.
 */

import type { Address } from '../../kit/routing-rules/hosts.js';
import type { AddressBook, AddressBookChange, AddressBookData } from '../addresses/address-book.js';
import type { Variables } from '../addresses/environment.js';
import type { RedirectNodes, SerializedDns, SerializedNodes } from '../addresses/nodes.js';
import { acceptLogins, type LoginsEntry, shareLogins } from './shared-logins.js';
import { SharedSocketState } from './shared-socket-state.js';

/** The state that the process with the nodes publishes, by topic. Each value replaces the previous one. */
interface Facts {
  readonly nodes: SerializedNodes;
  readonly names: SerializedDns;
}

export type SharedJournalEntry =
  /** The initial contents of the address book. */
  | { readonly kind: 'book'; readonly book: AddressBookData }
  | { readonly kind: 'change'; readonly change: AddressBookChange }
  | { readonly kind: 'facts'; readonly version: number; readonly facts: Partial<Facts> }
  | LoginsEntry;

/** The journal operations that this protocol needs. A journal may also carry other kinds of entries. */
export interface SharedJournal {
  readonly path: string;
  onEntry(listener: (entry: { readonly kind: string }) => void): void;
  append(entry: SharedJournalEntry): void;
  appendOnce(entry: SharedJournalEntry): void;
  catchUp(): void;
}

export class JournalPublisher {
  readonly journal: SharedJournal;
  readonly sockets: SharedSocketState;
  /** The number of updates that publish() has written. */
  version = 0;
  readonly #book: AddressBook;
  readonly #published = new Map<keyof Facts, string>();
  readonly #endLogins: () => void;

  constructor(journal: SharedJournal, book: AddressBook, nodesOf: () => RedirectNodes | null) {
    this.journal = journal;
    this.sockets = new SharedSocketState(journal.path);
    this.#book = book;
    journal.append({ kind: 'book', book: book.describe() });
    shareBook(book, journal);
    this.#endLogins = acceptLogins(journal, nodesOf);
  }

  /** Appends the new value of a topic to the journal, unless the value is undefined or unchanged. */
  publish<Topic extends keyof Facts>(topic: Topic, value: Facts[Topic] | undefined): void {
    const text = JSON.stringify(value);
    if (value === undefined || text === this.#published.get(topic)) return;
    this.#published.set(topic, text);
    this.journal.append({ kind: 'facts', version: ++this.version, facts: { [topic]: value } });
  }

  /** Stops sharing updates. The other processes keep the state that they have read. */
  end(): void {
    this.journal.catchUp();
    this.#book.broadcast = null;
    this.#endLogins();
    this.sockets.close();
  }
}

export class JournalSubscriber {
  readonly journal: SharedJournal;
  readonly sockets: SharedSocketState;
  /** The published nodes and hostnames. Like `version`, they are current as of the last catchUp(). */
  readonly facts: Partial<Facts> = {};
  version = 0;
  /** Callbacks that receive the topics that each update changes. */
  readonly listeners = new Set<(changed: Partial<Facts>) => void>();

  constructor(journal: SharedJournal, book: AddressBook) {
    this.journal = journal;
    this.sockets = new SharedSocketState(journal.path);
    shareBook(book, journal);
    journal.onEntry((any) => {
      const entry = any as SharedJournalEntry;
      if (entry.kind === 'book') book.load(entry.book);
      if (entry.kind !== 'facts') return;
      Object.assign(this.facts, entry.facts);
      this.version = entry.version;
      for (const listener of this.listeners) listener(entry.facts);
    });
  }

  /**
   * Sends the credentials in `variables` to the nodes, because this process may have its own .env file.
   * @param address the address that they are for, or null for every address in the variables.
   */
  shareLogins(address: Address | null, variables: Variables): void {
    shareLogins(this.journal, address, variables);
  }
}

function shareBook(book: AddressBook, journal: SharedJournal): void {
  journal.onEntry((any) => {
    const entry = any as SharedJournalEntry;
    if (entry.kind === 'change') book.apply(entry.change);
  });
  book.broadcast = (change) => {
    journal.append({ kind: 'change', change });
    journal.catchUp();
  };
}

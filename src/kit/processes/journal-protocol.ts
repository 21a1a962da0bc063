/**
 * What a group of processes shares through its journal. The head has the nodes: it is a test file, or the launcher of `run`. Its
 * Node.js descendants are the members. All of them change one address book, the head publishes facts, and the members report logins.
 */
import type { AddressBook, AddressBookData, BookChange } from '../addresses/address-book.js';
import type { Variables } from '../addresses/environment.js';
import type { NamesData, Nodes, NodesData } from '../addresses/nodes.js';
import type { Address } from '../routing/hosts.js';
import { acceptLogins, type LoginsEntry, shareLogins } from './shared-logins.js';
import { SocketNotes } from './socket-notes.js';

/** What the head publishes, by topic. Each value replaces the one before. */
interface Facts {
  readonly nodes: NodesData;
  readonly names: NamesData;
}

export type SharedEntry =
  /** The book as it was when the journal began. */
  | { readonly kind: 'book'; readonly book: AddressBookData }
  | { readonly kind: 'change'; readonly change: BookChange }
  | { readonly kind: 'facts'; readonly version: number; readonly facts: Partial<Facts> }
  | LoginsEntry;

/** It may have further kinds of entries. */
export interface SharedJournal {
  readonly path: string;
  onEntry(listener: (entry: { readonly kind: string }) => void): void;
  append(entry: SharedEntry): void;
  appendOnce(entry: SharedEntry): void;
  catchUp(): void;
}

export class JournalHead {
  readonly journal: SharedJournal;
  readonly sockets: SocketNotes;
  /** Counts the publications. */
  version = 0;
  readonly #book: AddressBook;
  readonly #published = new Map<keyof Facts, string>();
  readonly #endLogins: () => void;

  constructor(journal: SharedJournal, book: AddressBook, nodesOf: () => Nodes | null) {
    this.journal = journal;
    this.sockets = new SocketNotes(journal.path);
    this.#book = book;
    journal.append({ kind: 'book', book: book.describe() });
    shareBook(book, journal);
    this.#endLogins = acceptLogins(journal, nodesOf);
  }

  /** Writes it at once, unless it is undefined or has not changed. */
  publish<Topic extends keyof Facts>(topic: Topic, value: Facts[Topic] | undefined): void {
    const text = JSON.stringify(value);
    if (value === undefined || text === this.#published.get(topic)) return;
    this.#published.set(topic, text);
    this.journal.append({ kind: 'facts', version: ++this.version, facts: { [topic]: value } });
  }

  /** The members keep what they know. */
  end(): void {
    this.journal.catchUp();
    this.#book.broadcast = null;
    this.#endLogins();
    this.sockets.close();
  }
}

export class JournalMember {
  readonly journal: SharedJournal;
  readonly sockets: SocketNotes;
  /** These two are as of the journal's last catchUp(). */
  readonly facts: Partial<Facts> = {};
  version = 0;
  /** They get the facts that have changed. */
  readonly listeners = new Set<(changed: Partial<Facts>) => void>();

  constructor(journal: SharedJournal, book: AddressBook) {
    this.journal = journal;
    this.sockets = new SocketNotes(journal.path);
    shareBook(book, journal);
    journal.onEntry((any) => {
      const entry = any as SharedEntry;
      if (entry.kind === 'book') book.load(entry.book);
      if (entry.kind !== 'facts') return;
      Object.assign(this.facts, entry.facts);
      this.version = entry.version;
      for (const listener of this.listeners) listener(entry.facts);
    });
  }

  /** This process may have loaded them from a .env file of its own. @param address null: for every address in the variables. */
  shareLogins(address: Address | null, variables: Variables): void {
    shareLogins(this.journal, address, variables);
  }
}

function shareBook(book: AddressBook, journal: SharedJournal): void {
  journal.onEntry((any) => {
    const entry = any as SharedEntry;
    if (entry.kind === 'change') book.apply(entry.change);
  });
  book.broadcast = (change) => {
    journal.append({ kind: 'change', change });
    journal.catchUp();
  };
}

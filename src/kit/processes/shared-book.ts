/** Makes one address book of those of all processes. A change goes to the journal, and takes effect in the journal's order. */
import { AddressBook, type Ownership, type Place } from '../addresses/address-book.js';

export type BookEntry =
  | { readonly kind: 'place'; readonly key: string; readonly place: Place }
  | { readonly kind: 'alias'; readonly name: string }
  | { readonly kind: 'own'; readonly key: string; readonly ownership: Ownership | null };

interface BookJournal {
  onEntry(listener: (entry: { readonly kind: string }) => void): void;
  append(entry: BookEntry): void;
  catchUp(): void;
}

/**
 * Call `journal.catchUp()` before each use of the book.
 * @param book it has what all others had when the journal began, and perhaps some of the journal's entries.
 * @returns a function that ends the sharing.
 */
export function shareBook(book: AddressBook, journal: BookJournal): () => void {
  const agreed = new AddressBook(() => [], { ...book.data });
  const { places, own, aliases } = agreed.data;
  journal.onEntry((any) => {
    const entry = any as BookEntry;
    if (entry.kind === 'alias') agreed.aliasOf(entry.name);
    else if (entry.kind === 'own') {
      delete own[entry.key];
      if (entry.ownership !== null) own[entry.key] = entry.ownership;
    } else if (entry.kind === 'place') {
      // Two processes may have counted to the same node for different addresses.
      const [list, , source] = entry.place;
      const place = [list, Object.values(places).filter(([other]) => other === list).length, source] as const;
      if (source === 'option' || !(entry.key in places)) places[entry.key] = place;
    }
  });
  const journaled = <Value>(
    table: Record<string, Value>,
    entryOf: (key: string, value: Value | null) => BookEntry,
  ) => {
    const change = (key: string | symbol, value: Value | null): boolean => {
      journal.append(entryOf(String(key), value));
      journal.catchUp();
      return true;
    };
    return new Proxy(table, {
      set: (_, key, value) => change(key, value),
      deleteProperty: (_, key) => change(key, null),
    });
  };
  Object.assign(book.data, {
    places: journaled(places, (key, place) => ({ kind: 'place', key, place: place as Place })),
    own: journaled<Ownership>(own, (key, ownership) => ({ kind: 'own', key, ownership })),
    aliases: journaled(aliases, (name) => ({ kind: 'alias', name })),
  });
  book.isShared = true;
  return () => {
    Object.assign(book.data, { places, own, aliases });
    book.isShared = false;
  };
}

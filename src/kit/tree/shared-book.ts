/** Makes one address book of those of all processes. A change goes to the journal, and takes effect in the journal's order. */
import { AddressBook, type Ownership, type Place } from '../guard/address-book.js';
import type { Journal } from './journal.js';
import type { Entry } from './protocol.js';

/** @param book an empty one. Call `journal.catchUp()` before each use of it. */
export function shareBook(book: AddressBook, journal: Journal): void {
  const agreed = new AddressBook(() => []);
  const { places, own, aliases } = agreed.data;
  journal.onEntry((entry) => {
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
    entryOf: (key: string, value: Value | null) => Entry,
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
}

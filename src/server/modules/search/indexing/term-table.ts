/** An inverted index: the documents of each word, stem or tag. */
import type { ByteString } from '../../../resp/byte-string.js';
import { RankedTree } from '../../../structures/ranked-tree.js';
import type { Document } from './document.js';

export interface PostingList {
  readonly documents: Set<Document>;
  /** The document count for scoring. It includes documents changed or deleted since the last clean-up. */
  indexings: number;
}

export class TermTable {
  readonly #terms = new Map<ByteString, PostingList>();
  readonly #outdated = new Set<ByteString>();
  /** The sorted terms, built when a query first needs them. */
  #sorted: RankedTree | null = null;

  get size(): number {
    return this.#terms.size;
  }

  get(text: ByteString): PostingList | undefined {
    return this.#terms.get(text);
  }

  add(text: ByteString, document: Document): void {
    let term = this.#terms.get(text);
    if (term === undefined) {
      term = { documents: new Set(), indexings: 0 };
      this.#terms.set(text, term);
      this.#sorted?.insert({ score: 0, member: text });
    }
    term.documents.add(document);
    term.indexings++;
  }

  remove(text: ByteString, document: Document): void {
    this.#terms.get(text)?.documents.delete(document);
    this.#outdated.add(text);
  }

  cleanUp(): void {
    for (const text of this.#outdated) {
      const term = this.#terms.get(text)!;
      term.indexings = term.documents.size;
      if (term.indexings > 0) continue;
      this.#terms.delete(text);
      this.#sorted?.remove(0, text);
    }
    this.#outdated.clear();
  }

  /** The terms with this prefix that have documents, in the order of their bytes. */
  *startingWith(prefix: ByteString): Generator<ByteString> {
    if (this.#sorted === null) {
      this.#sorted = new RankedTree();
      for (const member of this.#terms.keys()) this.#sorted.insert({ score: 0, member });
    }
    const sorted = this.#sorted;
    for (let rank = sorted.rankOfFirst(({ member }) => member >= prefix); rank < sorted.size; rank++) {
      const { member } = sorted.at(rank);
      if (!member.startsWith(prefix)) return;
      if (this.#terms.get(member)!.documents.size > 0) yield member;
    }
  }
}

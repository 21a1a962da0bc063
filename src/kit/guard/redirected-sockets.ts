/** The redirected connections to addresses of this machine. They are closed when the suite starts its own server there. */
import type { Socket } from 'node:net';
import { type AddressBook, keyOf } from '../addresses/address-book.js';
import type { Address } from '../routing/hosts.js';

export class RedirectedSockets {
  /** With the addresses that they have asked for. */
  readonly #sockets = new Map<Socket, string>();

  note(socket: Socket, address: Address, book: AddressBook): void {
    if (address.host !== 'localhost' || book.placeOf(address, []) === undefined) return;
    this.#sockets.set(socket, keyOf(address));
    socket.prependOnceListener('close', () => this.#sockets.delete(socket));
  }

  /** @param key the address as `host:port`. @returns whether it had a connection. */
  closeAt(key: string): boolean {
    const found = [...this.#sockets].filter(([socket, address]) => address === key && !socket.destroyed);
    for (const [socket] of found) socket.destroy();
    return found.length > 0;
  }

  forget(): void {
    this.#sockets.clear();
  }
}

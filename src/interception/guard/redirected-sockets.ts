/** The redirected connections to addresses of this machine. They are closed when the suite starts its own server there. */
import type { Socket } from 'node:net';
import type { Address } from '../../kit/routing-rules/hosts.js';
import { type AddressBook, addressKeyOf } from '../addresses/address-book.js';

export class RedirectedSockets {
  /** Maps each redirected socket to the `host:port` that it asked for. */
  readonly #sockets = new Map<Socket, string>();

  note(socket: Socket, address: Address, book: AddressBook): void {
    if (address.host !== 'localhost' || book.placeOf(address, []) === undefined) return;
    this.#sockets.set(socket, addressKeyOf(address));
    socket.prependOnceListener('close', () => this.#sockets.delete(socket));
  }

  /**
   * Destroys the sockets that were redirected from the `host:port` in `key`, and returns whether there were
   * any.
   */
  closeAt(key: string): boolean {
    const found = [...this.#sockets].filter(([socket, address]) => address === key && !socket.destroyed);
    for (const [socket] of found) socket.destroy();
    return found.length > 0;
  }

  forget(): void {
    this.#sockets.clear();
  }
}

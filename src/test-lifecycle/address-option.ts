/** The schema of the options that list addresses, such as `passThrough`. */
import * as v from 'valibot';
import { list, optional, text, withMetadata } from '../api/schema.js';
import { SOCKET_PATH } from '../interception/addresses/address-book.js';

export function addressListOption() {
  const isAddress = (given: string): boolean => {
    const port = Number(/^(?:\*|[\w.-]+|\[[\da-f:.]+\]):(\d{1,5})$/i.exec(given)?.[1]);
    return (port >= 1 && port <= 65_535) || SOCKET_PATH.test(given);
  };
  const expects =
    "an address such as 'cache.internal:6380' or '*:7000' (a host and a port, not a URL), or the path of a Unix socket";
  // A URL that is given by mistake may have a password.
  return optional(list(withMetadata(v.pipe(text(), v.check(isAddress)), { expects, isSecret: true })));
}

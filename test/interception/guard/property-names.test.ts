/** A name that every JavaScript object inherits is an ordinary hostname or variable. */
import { describe, expect, it } from 'vitest';
import { AddressBook } from '../../../src/interception/addresses/address-book.js';
import { missingVariables, type SharedRunSettings } from '../../../src/run/member/protocol.js';

describe.each(['constructor', '__proto__', 'toString'])(
  'the name %s, which every object has as a property,',
  (name) => {
    it('works as a hostname with an IP address of its own', () => {
      const book = new AddressBook(() => []);
      const ip = book.aliasOf(name);
      expect(ip).toMatch(/^127\./);
      expect(book.nameOf(ip)).toBe(name);
    });

    it('works as an environment variable that is passed to a child process', () => {
      const variables = Object.fromEntries([[name, 'redis://localhost']]);
      expect(Object.keys(missingVariables({ variables } as SharedRunSettings, {}))).toEqual([name]);
    });
  },
);

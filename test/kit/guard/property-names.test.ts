/** A name that every JavaScript object inherits is an ordinary hostname or variable. */
import { describe, expect, it } from 'vitest';
import { AddressBook } from '../../../src/kit/addresses/address-book.js';
import { missingVariables, type SharedRunSettings } from '../../../src/run/member/protocol.js';

describe.each(['constructor', '__proto__', 'toString'])('%s', (name) => {
  it('is a hostname with an IP address of its own', () => {
    const book = new AddressBook(() => []);
    const ip = book.aliasOf(name);
    expect(ip).toMatch(/^127\./);
    expect(book.nameOf(ip)).toBe(name);
  });

  it('is a variable that a child gets', () => {
    const variables = Object.fromEntries([[name, 'redis://localhost']]);
    expect(Object.keys(missingVariables({ variables } as SharedRunSettings, {}))).toEqual([name]);
  });
});

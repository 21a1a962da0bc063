import { describe, expect, it } from 'vitest';
import { findExpiryArgument } from '../../../src/server/commands/expiry-argument.js';

function deadlineMsOf(command: string): number | null {
  const argv = command.split(' ');
  const found = findExpiryArgument((argv[0] as string).toLowerCase(), argv);
  return found && Number(argv[found[0]]) * found[1];
}

describe('the absolute expiry time of a command', () => {
  it.each([
    'EXPIREAT key 7',
    'PEXPIREAT key 7000 NX',
    'HEXPIREAT key 7 FIELDS 1 a',
    'HPEXPIREAT key 7000 FIELDS 1 a',
    'RESTORE key 7000 payload REPLACE absttl',
    'SET pxat exat NX PXAT 7000',
    'SET key value IFEQ pxat EXAT 7',
    'SET key value IFEQ fields EXAT 7',
    'GETEX key exat 7',
    'INCREX key BYINT 2 PXAT 7000',
    'MSETEX 2 a 1 pxat 2 EXAT 7',
    'HGETEX key EXAT 7 FIELDS 1 a',
    'HGETEX key FIELDS 2 pxat 1 EXAT 7',
    'HSETEX key FIELDS 1 pxat 1 EXAT 7',
  ])('is found in %s', (command) => expect(deadlineMsOf(command)).toBe(7000));

  it.each([
    'EXPIRE key 7',
    'RESTORE absttl 7000 payload',
    'SET key value PX 7000',
    'SET key value PXAT',
    'MSETEX 2 a 1 pxat 2',
    'MSETEX -1 a 1 PXAT 7000',
    'HSETEX key FIELDS 1 pxat 7000',
    'HGETEX key FIELDS -2 PXAT 7000',
  ])('is absent from %s', (command) => expect(deadlineMsOf(command)).toBeNull());
});

import { beforeEach, describe, expect, it } from 'vitest';
import { TRUE } from '../../../../src/server/resp/reply.js';
import { FakeNode } from '../fake-node.js';

let node: FakeNode;
beforeEach(() => {
  node = new FakeNode({ version: '8.6' });
  node.run('VADD', 'v', 'VALUES', '2', '1', '0', 'east', 'SETATTR', '{"year":1990}');
  node.run('VADD', 'v', 'VALUES', '2', '0', '1', 'north', 'SETATTR', '{"year":2000}');
  node.run('VADD', 'v', 'VALUES', '2', '-1', '0', 'west');
});

describe('vector sets', () => {
  it('VSIM lists the nearest elements first, in full', () => {
    expect(node.run('VSIM', 'v', 'VALUES', '2', '2', '1')).toEqual(['east', 'north', 'west']);
    expect(node.run('VSIM', 'v', 'ELE', 'west', 'COUNT', '2')).toEqual(['west', 'north']);
  });

  it('FILTER keeps only the elements whose attributes match', () => {
    expect(node.run('VSIM', 'v', 'ELE', 'east', 'FILTER', '.year > 1995')).toEqual(['north']);
  });

  it('VREM of the last element deletes the key', () => {
    for (const element of ['east', 'north', 'west']) expect(node.run('VREM', 'v', element)).toBe(TRUE);
    expect(node.run('EXISTS', 'v')).toBe(0);
  });

  it('survive DUMP and RESTORE, but refuse COPY', () => {
    node.run('RESTORE', 'w', '0', node.run('DUMP', 'v') as string);
    expect(node.run('VSIM', 'w', 'ELE', 'west')).toEqual(node.run('VSIM', 'v', 'ELE', 'west'));
    expect(node.run('VGETATTR', 'w', 'north')).toBe('{"year":2000}');
    expect(node.text('COPY', 'v', 'x')).toBe('ERR not supported for this module key');
  });
});

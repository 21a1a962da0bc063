/**
 * Up to version 0.4.0 of this package, a later Redis release served these image tags. The files that it left in a
 * volume still load.
 */
import { describe, expect, it } from 'vitest';
import { Config } from '../../../src/server/config/config.js';
import { parseConfigFile } from '../../../src/server/config/config-file.js';
import { startWith } from '../persistence/machine.js';

const AOF = ['manifest', '1.base.rdb', '1.incr.aof'].map((end) => `appendonlydir/appendonly.aof.${end}`);

describe.each([
  ['6.2', '7.0'],
  ['8.0', '8.6'],
  ['8.4', '8.6'],
  ['valkey-7.2', 'valkey-8.1'],
] as const)('%s with the files of %s', (version, former) => {
  it.each([
    ['RDB file', ['dump.rdb']],
    ['AOF', AOF],
  ])('loads the %s', (kind, names) => {
    const config = { appendonly: kind === 'AOF' ? 'yes' : 'no' };
    const writer = startWith(config, former);
    writer.ask('SET k v', 'EXPIRE k 60 NX', 'XADD s 1-* f v', 'XGROUP CREATE s g 0 ENTRIESREAD 0');
    writer.ask('XREADGROUP GROUP g ada STREAMS s >', 'SAVE');
    const reader = startWith(config, version);
    reader.process.kill();
    for (const name of names) reader.storage.write(name, writer.storage.read(name)!, true);
    reader.process.start();
    expect(reader.ask('TTL k', 'XACK s g 1-0')).toBe(':60\r\n:1\r\n');
  });

  it('loads the rewritten configuration', () => {
    const text = new Config({ masterauth: 'secret', 'lua-time-limit': 100 }, former).rewrite(null);
    const { values } = new Config(parseConfigFile(text, undefined, version), version);
    expect([values.masterauth, values['busy-reply-threshold']]).toEqual(['secret', 100]);
  });
});

it('refuses a later directive in a file that no server has rewritten', () => {
  const lines = parseConfigFile('busy-reply-threshold 100', undefined, '6.2');
  expect(() => new Config(lines, '6.2')).toThrow('Bad directive');
});

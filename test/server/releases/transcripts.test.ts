import { expect, it } from 'vitest';
import { encodeRequest } from '../../../src/server/resp/request-encoder.js';
import { NodeEnvironment } from '../node/world.js';
import { replay, TRANSCRIPTS } from './transcripts.js';

for (const { name, versions, lines } of TRANSCRIPTS)
  it.each(versions)(`${name} on %s`, async (version) => {
    const world = new NodeEnvironment();
    const client = world
      .start({ version, cluster: true, config: { 'enable-debug-command': 'yes' } })
      .connect();
    const send = (argv: string[]): Buffer => {
      client.sendBytes(encodeRequest(argv));
      return Buffer.from(client.take(), 'latin1');
    };
    expect(await replay(lines, send, (ms) => world.pass(ms))).toEqual(lines);
  });

import { EventEmitter } from 'node:events';
import { Socket } from 'node:net';
import { expect, it } from 'vitest';
import { RemoteClients } from '../../../../src/kit/virtual-time/sockets/remote-clients.js';

it.each([
  [0, null],
  [700, expect.stringContaining(' 700 ms behind')],
])(
  "the note on a failed test gives a child's clock as it was at its exit (%i ms behind), and ignores later jumps",
  (gapMs, note) => {
    const [clients, child] = [new RemoteClients(), new EventEmitter()];
    clients.readGapMs = () => gapMs;
    clients.onStarted(child);
    clients.onAccepted(Object.defineProperty(new Socket(), 'bytesRead', { value: 6 }));
    child.emit('exit');
    clients.readGapMs = () => 9000;
    expect(clients.noteOnFailure()).toEqual(note);
  },
);

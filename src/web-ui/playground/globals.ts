/** What the nodes expect of their runtime and browsers lack. Has to be loaded before them. */
import { Buffer } from 'buffer';

const turns = new MessageChannel();
const waiting: (() => void)[] = [];
turns.port1.onmessage = () => waiting.shift()?.();

/** After what is due already, as in Node.js. */
function nextTurn(run: () => void): void {
  waiting.push(run);
  turns.port2.postMessage(null);
}

/** Fast methods of Node.js's Buffer that the request decoder uses. */
Object.assign(Buffer.prototype, {
  latin1Slice(this: Buffer, start?: number, end?: number): string {
    return this.toString('latin1', start, end);
  },
  latin1Write(this: Buffer, text: string, offset = 0, length = this.length - offset): number {
    return this.write(text, offset, length, 'latin1');
  },
});

Object.assign(globalThis, {
  Buffer,
  global: globalThis,
  setImmediate: nextTurn,
  // Nothing is shared here; browsers keep the real one from pages such as this.
  SharedArrayBuffer: ArrayBuffer,
  process: {
    env: {},
    pid: 1,
    platform: 'browser',
    version: 'v20.0.0',
    versions: {},
    nextTick: queueMicrotask.bind(globalThis),
    hrtime: { bigint: () => BigInt(Math.round(performance.now() * 1e6)) },
    on: () => undefined,
    // Warnings name options, which the playground does not have.
    emitWarning: () => undefined,
  },
});

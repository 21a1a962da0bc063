/** Counts what this thread has open, by kind: also timers and sockets that keep no process alive. */
import { createHook } from 'node:async_hooks';

/** Only handles and timers are counted, because requests and promises come and go with them. */
const KINDS = new Set(['Timeout', 'TCPWRAP', 'TCPSERVERWRAP', 'PIPEWRAP', 'PIPESERVERWRAP']);

export interface OpenResources extends Disposable {
  /** Counts the resources that were opened since watching began and are still open, such as `{ TCPSERVERWRAP: 12 }`. */
  count(): Record<string, number>;
  /** As count(), but first waits until nothing is open, for a limited number of turns of the event loop. */
  countAtEnd(): Promise<Record<string, number>>;
}

const MAX_TURNS = 2_000;

/** Watches from now on. Dispose it to stop. */
export function watchOpenResources(): OpenResources {
  const open = new Map<number, string>();
  const count = (): Record<string, number> => {
    const counts: Record<string, number> = {};
    for (const type of open.values()) counts[type] = (counts[type] ?? 0) + 1;
    return counts;
  };
  const hook = createHook({
    init(id, type) {
      if (KINDS.has(type)) open.set(id, type);
    },
    destroy(id) {
      open.delete(id);
    },
  }).enable();
  return {
    count,
    async countAtEnd() {
      for (let turn = 0; open.size > 0 && turn < MAX_TURNS; turn++) {
        await new Promise((resolve) => {
          setImmediate(resolve);
        });
      }
      return count();
    },
    [Symbol.dispose]() {
      hook.disable();
    },
  };
}

/**
 * Knows whether fs.watchFile() has something to report. libuv polls in real time, regardless of clock jumps.
 */
import { type Stats, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isStatWatcherActive } from '../../runtime/internals/handles.js';
import { Patches } from '../../runtime/patches.js';
import { withRealFiles } from '../../runtime/real-files.js';

// The function is captured here, because a test may mock fs.statSync.
const stat = statSync;
/** The default polling interval of fs.watchFile(). */
const DEFAULT_INTERVAL_MS = 5007;
/** Real time in which another thread takes the first look at a file. A change before that is never reported. */
const FIRST_POLL_MS = 50;
/**
 * A grace period after two polling intervals. A change that is still unreported then is one that libuv does
 * not see.
 */
const LATE_MS = 1000;

export const NEXT_POLL_TEXT = 'the next poll of fs.watchFile(), whose interval can be shortened';

interface Polled {
  readonly path: string;
  readonly intervalMs: number;
  readonly startMs: number;
  /** A summary of the file's stats, as last reported to the listeners of fs.watchFile(). */
  reported: string;
  /** The real time at which a change of the file was first seen that fs.watchFile() has not reported yet. */
  changeMs: number | null;
}

export class WatchedFiles {
  readonly #polled = new Map<object, Polled>();
  readonly #realMs: () => number;

  /** @param onPoll is called for each new watcher of fs.watchFile(). */
  constructor(patches: Patches, realMs: () => number, onPoll?: () => void) {
    this.#realMs = realMs;
    patches.intercept('fs.watchFile', (real, self, args) => {
      const watcher = real.apply(self, args) as NodeJS.EventEmitter;
      if (this.#polled.has(watcher)) return watcher;
      const [file, options] = args;
      const path = resolve(
        typeof file === 'object' && 'href' in Object(file) ? fileURLToPath(file as URL) : String(file),
      );
      const intervalMs = Number(Object(options).interval ?? DEFAULT_INTERVAL_MS);
      const polled: Polled = {
        path,
        intervalMs,
        startMs: realMs(),
        reported: stateAt(path),
        changeMs: null,
      };
      this.#polled.set(watcher, polled);
      onPoll?.();
      // A listener of ours would keep fs.unwatchFile() from stopping the watcher.
      new Patches().intercept(
        'StatWatcher.emit',
        (emit, owner, event) => {
          if (event[0] === 'change')
            Object.assign(polled, { reported: stateOf(event[1] as Stats), changeMs: null });
          return emit.apply(owner, event);
        },
        watcher,
      );
      return watcher;
    });
  }

  /** Whether any file is being polled, as of the last read of `pending`. */
  get hasPolls(): boolean {
    return this.#polled.size > 0;
  }

  /** Describes the poll that is about to report a change; null if there is none. */
  get pending(): string | null {
    for (const [watcher, polled] of this.#polled) {
      if (!isStatWatcherActive(watcher)) this.#polled.delete(watcher);
      else if (isAboutToReport(polled, this.#realMs())) return NEXT_POLL_TEXT;
    }
    return null;
  }
}

function isAboutToReport(polled: Polled, nowMs: number): boolean {
  if (nowMs < polled.startMs + FIRST_POLL_MS) return true;
  const state = stateAt(polled.path);
  if (state !== polled.reported) {
    polled.changeMs ??= nowMs;
    if (nowMs < polled.changeMs + 2 * polled.intervalMs + LATE_MS) return true;
  }
  Object.assign(polled, { reported: state, changeMs: null });
  return false;
}

function stateAt(path: string): string {
  try {
    return stateOf(withRealFiles(() => stat(path, { throwIfNoEntry: false })));
  } catch {
    return stateOf(undefined);
  }
}

/**
 * A comparable summary of a file's stats. The listeners get zeros for a file that is missing, and bigints if
 * they have asked for them.
 */
function stateOf(stats: Stats | undefined): string {
  const { ino = 0, size = 0, mode = 0, mtimeMs = 0, ctimeMs = 0 } = stats ?? {};
  return [ino, size, mode, mtimeMs, ctimeMs].map((field) => Math.floor(Number(field))).join();
}

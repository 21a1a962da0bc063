/**
 * Detects whether an event of fs.watch() may be pending. Linux queues the event within the call that changes
 * the file. Other systems deliver it later, so there a recent change to a watched file prevents clock jumps.
 */
import { lstatSync, readdirSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Patches } from '../../runtime/patches.js';
import { withRealFiles } from '../../runtime/real-files.js';

// The original functions are saved, because file times are real and a test may mock these functions.
const [realDateMs, stat, lstat, readFolder] = [Date.now, statSync, lstatSync, readdirSync];
/** The real time allowed for an fs.watch() event to arrive. On macOS, libuv collects events for 50 ms. */
const DELIVERY_MS = 500;
/**
 * The most watched files that are checked before a jump, newest watcher first. A runner in watch mode watches
 * thousands, and no test waits for those.
 */
const MAX_FILES = 200;

interface Watch {
  readonly path: string;
  /** How many levels of folders the watcher covers. */
  readonly depth: number;
}

export class PendingWatchEvents {
  readonly #watches = new Map<object, Watch>();

  /**
   * Tracks a new fs.watch() watcher.
   * @param handle its async resource, on which Node.js 20 to 26 calls `start(path, persistent, recursive)` in
   * lib/internal/fs/watchers.js.
   */
  onWatch(handle: object): void {
    if (process.platform === 'linux') return;
    const patches = new Patches();
    patches.intercept(
      'FSEvent.start',
      (real, self, args) => {
        const error = real.apply(self, args);
        const depth = args[2] ? Number.POSITIVE_INFINITY : 1;
        if (!error) this.#watches.set(handle, { path: resolve(String(args[0])), depth });
        return error;
      },
      handle,
    );
    // close() is intercepted to detect the end, because reading `initialized` of a closed handle aborts
    // Node.js.
    patches.intercept(
      'FSEvent.close',
      (real, self, args) => {
        this.#watches.delete(handle);
        return real.apply(self, args);
      },
      handle,
    );
  }

  /** A description for the summary if an fs.watch() event may be pending, and otherwise null. */
  get pending(): string | null {
    if (this.#watches.size === 0) return null;
    return withRealFiles(() => this.#hasRecentChange()) ? 'the events of fs.watch()' : null;
  }

  #hasRecentChange(): boolean {
    let left = MAX_FILES;
    const hasChanged = (path: string, depth: number, statsOf = lstat): boolean => {
      left--;
      try {
        const stats = statsOf(path);
        if (Math.abs(realDateMs() - stats.ctimeMs) < DELIVERY_MS) return true;
        const names = depth > 0 && stats.isDirectory() ? readFolder(path) : [];
        return names.some((name) => left > 0 && hasChanged(join(path, name), depth - 1));
      } catch {
        // The removal of a file shows as a change of its folder.
        return depth > 0 && left > 0 && hasChanged(join(path, '..'), 0);
      }
    };
    return [...this.#watches.values()]
      .reverse()
      .some(({ path, depth }) => left > 0 && hasChanged(path, depth, stat));
  }
}

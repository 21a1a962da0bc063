/**
 * Shows, without a poll, that a thread sleeps in its event loop. Only Linux can tell: /proc
 * shows what a thread waits for, and that wait ends within the call that sends the thread data or a signal.
 */
import { closeSync, openSync, readlinkSync } from 'node:fs';
import { realReadSync, withRealFiles } from '../../runtime/real-files.js';

/** Where /proc describes a thread. */
export interface ProcTask {
  /** The thread's folder, such as `412/task/419`. */
  readonly folder: string;
  /** The namespace in which those ids are valid. */
  readonly namespace: string;
}

/** Matches the names of the kernel function in which an idle event loop waits. */
const IN_EVENT_LOOP = /^(ep_poll|do_epoll_wait)\b/;
const text = Buffer.alloc(32);

/** This thread's place in /proc, or null if there is no /proc. */
export const OWN_TASK = currentProcTask();

function currentProcTask(): ProcTask | null {
  try {
    return { folder: readlinkSync('/proc/thread-self'), namespace: readlinkSync('/proc/self/ns/pid') };
  } catch {
    return null;
  }
}

/** The view of another thread. If /proc does not show the thread, it never counts as asleep. */
export class ThreadSleep {
  #file: number | null = null;

  constructor(task: ProcTask | null) {
    if (task === null || task.namespace !== OWN_TASK?.namespace) return;
    try {
      this.#file = withRealFiles(() => openSync(`/proc/${task.folder}/wchan`, 'r'));
    } catch {
      // The thread has ended, or the kernel does not name its functions.
    }
  }

  get isAsleep(): boolean {
    if (this.#file === null) return false;
    try {
      return IN_EVENT_LOOP.test(
        text.toString('latin1', 0, realReadSync(this.#file, text, 0, text.length, 0)),
      );
    } catch {
      return false;
    }
  }

  close(): void {
    const file = this.#file;
    if (file !== null) withRealFiles(() => closeSync(file));
    this.#file = null;
  }
}

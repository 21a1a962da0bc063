/**
 * An exclusive lock on a file. Redis uses flock(), which Node.js lacks. So a `.lock` file names the owning
 * process instead. The locks of a real redis-server are looked up in /proc/locks.
 */
import { closeSync, openSync, readFileSync, statSync, unlinkSync, writeSync } from 'node:fs';

export class FileLock {
  readonly #path: string;

  private constructor(path: string) {
    this.#path = path;
  }

  /** @returns null when another process has the file. @throws the system's error when no lock can be written. */
  static take(file: string): FileLock | null {
    if (isLockedByOther(file)) return null;
    const path = `${file}.lock`;
    for (let attempt = 0; attempt < 2; attempt++) {
      try {
        const descriptor = openSync(path, 'wx', 0o644);
        writeSync(descriptor, `${process.pid} ${startTimeOf(process.pid)}\n`);
        closeSync(descriptor);
        return new FileLock(path);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
        if (isHeld(path)) return null;
        remove(path);
      }
    }
    return null;
  }

  release(): void {
    remove(this.#path);
  }
}

/** Whether the process that wrote the lock is still running. */
function isHeld(path: string): boolean {
  let owner: string[];
  try {
    owner = readFileSync(path, 'latin1').trim().split(' ');
  } catch {
    return false;
  }
  const pid = Number(owner[0]);
  if (!Number.isInteger(pid) || pid <= 0) return false;
  try {
    process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
  // The pid may have been reused.
  return startTimeOf(pid) === owner[1];
}

/** The process's start time in system ticks; '-' where it is unavailable. */
function startTimeOf(pid: number): string {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? '-';
  } catch {
    return '-';
  }
}

/** Whether some process holds flock() on the file. Always false outside Linux. */
function isLockedByOther(file: string): boolean {
  try {
    const { ino } = statSync(file);
    return readFileSync('/proc/locks', 'latin1')
      .split('\n')
      .some((line) => / FLOCK /.test(line) && line.includes(`:${ino} `));
  } catch {
    return false;
  }
}

function remove(path: string): void {
  try {
    unlinkSync(path);
  } catch {
    // Another process may have removed the lock file.
  }
}

/** The only reader of the system's processes: from /proc on Linux, and elsewhere with the options of `ps` that macOS documents. */
import { readdirSync, readFileSync } from 'node:fs';

const PS_ROW = /^ *(\d+) +(\d+) +(\d+) +([\d:-]+) +(\S+) *(.*)$/gm;
/**
 * Matches an age of millions of days, which is how Linux's `ps` prints the negative age of a very new
 * process.
 */
const NEGATIVE_AGE = /^\d{7,}-/;
/** The positions of `num_threads`, `vsize` and `startcode` among the numbers after the state in /proc/PID/stat. */
const [THREADS, MEMORY_SIZE, CODE_START] = [16, 19, 22];

export interface ProcStatus {
  readonly title: string;
  /** The state letter in /proc/PID/stat, such as S for sleeping or Z for a zombie. */
  readonly letter: string;
  readonly threads: number;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
  /** The address of the program's code. It is '0' during exec(), and null for a kernel thread. */
  readonly code: string | null;
}

export interface PsRow {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** The elapsed time `[[dd-]hh:]mm:ss` without its separators. The number is only good for comparisons. */
  readonly age: number;
  /** The state, such as S for sleeping or Z for a zombie, and its modifiers. */
  readonly letters: string;
  readonly title: string;
}

/** '' if there is no such file, as on any system but Linux. */
export function readProcFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return '';
  }
}

/** Parses /proc/PID/stat. Returns null if there is no such process. */
export function statusOf(pid: number): ProcStatus | null {
  const [, title = '', letter, rest = ''] = /^\d+ \((.*)\) (\w) (.*)/s.exec(readProcFile(pid, 'stat')) ?? [];
  if (letter === undefined) return null;
  const numbers = rest.split(' ');
  const [parent = 0, group = 0, session = 0] = numbers.map(Number);
  const code = numbers[MEMORY_SIZE] === '0' ? null : (numbers[CODE_START] ?? null);
  return { title, letter, threads: Number(numbers[THREADS]), parent, group, session, code };
}

export function allPids(): number[] {
  return readdirSync('/proc').map(Number).filter(Boolean);
}

/** @param title the program's name, or its whole command line. It comes last, because it can contain spaces. */
export function psArguments(title: 'ucomm' | 'args'): string[] {
  return [
    '-A',
    '-ww',
    ...['pid', 'ppid', 'pgid', 'etime', 'state', title].flatMap((name) => ['-o', `${name}=`]),
  ];
}

export function parsePsRows(output: string): PsRow[] {
  return [...output.matchAll(PS_ROW)].map(
    ([, pid, parent, group, elapsed = '', letters = '', title = '']) => ({
      pid: Number(pid),
      parent: Number(parent),
      group: Number(group),
      age: NEGATIVE_AGE.test(elapsed) ? 0 : Number(elapsed.replace(/\D/g, '')),
      letters,
      title: title.trim(),
    }),
  );
}

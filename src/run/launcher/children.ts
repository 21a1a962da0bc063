/** Decides whether every process and thread that has been started is accounted for. One that is no member runs in real time. */
import { readlinkSync } from 'node:fs';
import { basename } from 'node:path';
import { isRunning, procFile } from '../../cli/starters.js';
import { nameOfProgram } from '../../kit/processes/commands.js';
import type { Journal } from '../member/journal.js';
import { SERVICE } from '../member/programs.js';
import type { Answer, Child } from '../member/protocol.js';
import { Background } from './background.js';
import type { Hold } from './hold.js';
import type { Member, MemberListener } from './members.js';

/** While one of these sleeps and has children, it waits for them. */
const WRAPPER = /^(sh|bash|dash|zsh|ash|ksh|make|env|time|nice|xargs|pnpm|dotenv|direnv)$/;
/** With one of these flags, Node.js is a wrapper that loads no preload. */
const WRAPPER_FLAG = /^--(run|watch|watch-path)(=|$)/;
/** While one of these sleeps, it waits for its input. */
const FILTER = /^(cat|tee|grep|sed|awk|head)$/;
/** Jest starts this daemon where it is installed. It only answers Jest. */
const WATCHER = 'watchman';

export class Children implements MemberListener {
  readonly #journal: Journal;
  /** By token. `parent` is the id of a member. */
  readonly #known = new Map<string, Child & { readonly parent: string }>();
  /** The command itself, and the processes whose parent has ended. */
  readonly #orphans = new Set<Child>();
  readonly #background: Background;
  /** A script that has put a program in the background, where the launcher cannot see it end. */
  #unseen: Hold | null = null;

  /** @param folder that of the run. */
  constructor(journal: Journal, folder: string) {
    this.#journal = journal;
    this.#background = new Background(basename(folder));
    journal.onEntry((entry) => {
      if (entry.kind === 'background' && !this.#background.isVisible)
        this.#unseen ??= { kind: 'unseen', what: entry.name };
      if (entry.kind === 'child')
        this.#known.set(entry.child.token, { ...entry.child, parent: entry.parent });
    });
  }

  addCommand(child: Child): void {
    this.#orphans.add(child);
  }

  onLeave({ id }: Member): void {
    this.#journal.catchUp();
    for (const [token, child] of this.#known) {
      if (child.parent !== id) continue;
      this.#known.delete(token);
      if (child.pid !== null && isRunning(child.pid)) this.#orphans.add(child);
    }
  }

  hold(members: readonly Member[]): Hold | null {
    for (const { name, answer } of members)
      for (const token of (answer as Answer).offspring) {
        const hold = holdOf(
          this.#known.get(token) ?? { token, pid: null, name: 'a child', waitsFor: 'none' },
          members,
        );
        if (hold !== null) return { ...hold, who: name };
      }
    for (const child of this.#orphans) {
      const hold = holdOf(child, members);
      if (hold !== null && isRunning(child.pid as number)) return hold;
      if (hold !== null) this.#orphans.delete(child);
    }
    return this.#unseen ?? this.#holdInBackground(members);
  }

  /** It comes last, so that it finds whatever a child that has just ended has left behind. */
  #holdInBackground(members: readonly Member[]): Hold | null {
    const children = [...this.#orphans].map(({ pid }) => pid);
    for (const { answer } of members)
      for (const token of (answer as Answer).offspring) children.push(this.#known.get(token)?.pid ?? null);
    const pids = this.#background.find(
      new Set(members.map(({ pid }) => pid)),
      new Set(children.filter((pid) => pid !== null)),
    );
    if (pids === null) return { kind: 'starting', what: '' };
    for (const pid of pids) {
      const working = workingIn(pid, members);
      if (working !== null && !SERVICE.test(working) && working !== WATCHER) return holdFor(working, working);
    }
    return null;
  }
}

function holdOf({ token, pid, name, waitsFor }: Child, members: readonly Member[]): Hold | null {
  // After process.execve(), the child has another token.
  const isAwaited = (member: Member): boolean =>
    member.pid === pid ||
    (member.token === token && (waitsFor === 'any' || (waitsFor === 'child' && member.parentPid === pid)));
  if (members.some(isAwaited)) return null;
  if (waitsFor === 'any') return { kind: 'starting', what: name };
  const working = pid === null ? name : workingIn(pid, members);
  return working === null ? null : holdFor(working, name);
}

function holdFor(working: string, name: string): Hold {
  // A wrapper that computes, or a Node.js that is no member yet, is on its way to the next member.
  const isStarting = name === '' || working === 'node' || WRAPPER.test(working);
  return { kind: isStarting ? 'starting' : 'child', what: working || name };
}

/** A stand-in has the name of the real program, also before it joins and after it has left. @returns null for a real one. */
function interpreterOf(pid: number): string | null {
  try {
    const path = readlinkSync(`/proc/${pid}/exe`);
    return path === process.execPath ? 'node' : (WRAPPER.exec(basename(path))?.[0] ?? null);
  } catch (error) {
    // A process that is ending has no program any more.
    return Object(error).code === 'ENOENT' ? 'node' : null;
  }
}

/** Looks into a script or a pipeline. @returns the name of a process in it that may be working; '' if that is unknown, as without /proc. */
function workingIn(pid: number, members: readonly Member[]): string | null {
  if (members.some((member) => member.pid === pid)) return null;
  const [, title = '', state] = /^\d+ \((.*)\) (\w)/s.exec(procFile(pid, 'stat')) ?? [];
  // Node.js 24 names its first thread.
  const name = /^(redis|valkey)-|MainThread$/.test(title) ? (interpreterOf(pid) ?? title) : title;
  if (state !== 'S') return name;
  if (FILTER.test(name)) return null;
  // A script that is started by its first line has its own name, and its shell as the first argument.
  const [program = '', ...flags] = WRAPPER.test(name) ? [name] : procFile(pid, 'cmdline').split('\0');
  const isWrapper =
    WRAPPER.test(nameOfProgram(program)) ||
    (nameOfProgram(program) === 'node' && flags.some((flag) => WRAPPER_FLAG.test(flag)));
  const children = isWrapper ? (procFile(pid, `task/${pid}/children`).match(/\d+/g) ?? []) : [];
  if (children.length === 0) return name;
  return children.map((child) => workingIn(Number(child), members)).find((found) => found !== null) ?? null;
}

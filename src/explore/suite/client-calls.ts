/**
 * Tracks the stack trace of each call to a Redis client through the promise that the client creates for it.
 */
import { dirname } from 'node:path';
import { promiseHooks } from 'node:v8';
import { type CallSites, captureCallSites } from '../../runtime/call-sites.js';
import { isClientFile } from '../../runtime/client-files.js';
import { libraryOf } from '../stack-frames.js';

export const STACK_TRACE_LIMIT = 50;
/**
 * How many frames are captured to classify a promise: enough to get past the hooks of Node.js, and from a
 * library to the code that has called it.
 */
const TOP_FRAMES = 10;
/** The limit on new pending calls that are tracked, because some calls never settle. */
const MAX_PENDING = 10_000;
const [OF_CLIENT, OF_PROJECT] = ['/client', '/project'];

/**
 * A call from the user's code into a library, with its stack trace. It is saved because V8's async stack
 * traces lose the caller when an async function returns a promise without awaiting it.
 */
interface Entry {
  readonly library: string;
  readonly sites: CallSites;
}

interface Call {
  readonly sites: CallSites;
  readonly entry: Entry | undefined;
  /** The id of the call's stack trace, once pending() has listed it. */
  stack?: string;
}

export class ClientCallStacks {
  readonly #calls = new WeakMap<object, Call>();
  /** The unsettled calls that pending() has yet to list. */
  readonly #unlisted = new Set<Call>();
  /** How many of the calls that pending() has listed are still unsettled, by stack id. */
  readonly #pending = new Map<string, number>();
  /** For each promise that a library creates, the project's call into that library. */
  readonly #entries = new WeakMap<object, Entry>();
  /**
   * A cache of what each file belongs to: a library, the client, the project, or null for Node.js and this
   * package.
   */
  readonly #owners = new Map<string, string | null>();
  /** While a promise callback runs: the call from the user's code into a library that led to that promise. */
  #inherited: Entry | undefined;
  /**
   * Whether the user's code has called a library during the current promise callback. New promises may then
   * belong to that call instead of the one in `#inherited`.
   */
  #hasEntered = false;
  #settled: object[] | null = null;
  #isWatching = false;

  /**
   * Installs the promise hooks. From now on most promises cost a stack trace, so a process without a client
   * never calls this.
   */
  watch(): void {
    if (this.#isWatching) return;
    this.#isWatching = true;
    const init = (promise: object, parent: object | undefined): void => {
      const sites = parent === undefined || this.#hasEntered ? captureCallSites(init, TOP_FRAMES) : [];
      const [inner, outer] = this.#ownersIn(sites);
      let entry = inner === OF_PROJECT ? undefined : this.#inherited;
      if (inner === OF_CLIENT) {
        // Clients make the promise of a command with `new Promise`, whose stack frame has no file name.
        if (parent === undefined && sites.some((site) => site.getFileName() == null))
          this.#add(promise, { sites: captureCallSites(init, STACK_TRACE_LIMIT), entry });
      } else if (inner !== undefined && outer === OF_PROJECT) {
        entry = { library: inner, sites };
        this.#hasEntered = true;
      }
      if (entry !== undefined) this.#entries.set(promise, entry);
    };
    promiseHooks.createHook({
      init,
      before: (promise) => {
        this.#inherited = this.#entries.get(promise);
        this.#hasEntered = false;
      },
      after: () => {
        this.#inherited = undefined;
      },
      settled: (promise) => {
        const call = this.#calls.get(promise);
        if (call === undefined) return;
        this.#settled?.push(promise);
        this.#unlisted.delete(call);
        if (call.stack !== undefined) this.#count(call.stack, -1);
      },
    });
  }

  /** The stacks of the calls that have not settled, oldest first. A command that is written now belongs to one of them. */
  pending(idOf: (sites: CallSites) => string): string[] {
    for (const call of this.#unlisted) {
      call.stack = idOf(this.#sitesOf(call));
      this.#count(call.stack, 1);
    }
    this.#unlisted.clear();
    return [...this.#pending.keys()];
  }

  /** Calls `run`, and returns the stack trace of the first client call whose promise it settles. */
  settledBy(run: () => void): CallSites | undefined {
    const settled: object[] = [];
    this.#settled = settled;
    try {
      run();
    } finally {
      this.#settled = null;
    }
    const call = settled[0] === undefined ? undefined : this.#calls.get(settled[0]);
    return call === undefined ? undefined : this.#sitesOf(call);
  }

  #add(promise: object, call: Call): void {
    this.#calls.set(promise, call);
    if (this.#unlisted.size < MAX_PENDING) this.#unlisted.add(call);
  }

  #count(stack: string, step: number): void {
    const count = (this.#pending.get(stack) ?? 0) + step;
    if (count > 0) this.#pending.set(stack, count);
    else this.#pending.delete(stack);
  }

  #sitesOf({ sites, entry }: Call): CallSites {
    // Append the stack of the user's call into a library only if that same library sent the command. A write
    // by a web framework's plugin must not be attributed to the test that sent the HTTP request.
    const caller = this.#ownersIn(sites).find((owner) => owner !== OF_CLIENT);
    return entry !== undefined && entry.library === caller ? [...sites, ...entry.sites] : sites;
  }

  /** The first two distinct owners (client, library or project) of a stack's frames, innermost first. */
  #ownersIn(sites: CallSites): string[] {
    const owners: string[] = [];
    for (const site of sites) {
      const owner = this.#ownerOf(site.getFileName() ?? '');
      if (owner !== null && owner !== owners.at(-1) && owners.push(owner) === 2) break;
    }
    return owners;
  }

  #ownerOf(file: string): string | null {
    let owner = this.#owners.get(file);
    if (owner === undefined) {
      if (file === '' || file.startsWith('node:') || file.startsWith(dirname(__dirname))) owner = null;
      else owner = isClientFile(file) ? OF_CLIENT : (libraryOf(file) ?? OF_PROJECT);
      this.#owners.set(file, owner);
    }
    return owner;
  }
}

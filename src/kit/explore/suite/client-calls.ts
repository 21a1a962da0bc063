/** Knows the stack of each call to a Redis client by the promise that the client has made for it. */
import { dirname } from 'node:path';
import { promiseHooks } from 'node:v8';
import { type CallSites, captureCallSites } from '../../../runtime/call-sites.js';
import { isClientFile } from '../../guard/clients.js';
import { libraryOf } from '../stack-frames.js';

export const STACK_FRAMES = 50;
/** Enough to get past the hooks of Node.js, and from a library to the code that has called it. */
const TOP_FRAMES = 10;
const [OF_CLIENT, OF_PROJECT] = ['/client', '/project'];

/** A call from the project into a library. V8's own stack loses it at an async function that returns a promise without awaiting it. */
interface Entry {
  readonly library: string;
  readonly sites: CallSites;
}

export class ClientCalls {
  readonly #calls = new WeakMap<object, { readonly sites: CallSites; readonly entry: Entry | undefined }>();
  /** For the promises of a library, the call that has set it to work. */
  readonly #entries = new WeakMap<object, Entry>();
  /** By file: a library, the client, the project, or null for Node.js and this package. */
  readonly #owners = new Map<string, string | null>();
  /** That of the promise whose callback is running. */
  #inherited: Entry | undefined;
  /** The project has called a library since that callback began, so the inherited entry may not apply. */
  #hasEntered = false;
  #settled: object[] | null = null;

  constructor() {
    const init = (promise: object, parent: object | undefined): void => {
      const sites = parent === undefined || this.#hasEntered ? captureCallSites(init, TOP_FRAMES) : [];
      const [inner, outer] = this.#ownersIn(sites);
      let entry = inner === OF_PROJECT ? undefined : this.#inherited;
      if (inner === OF_CLIENT) {
        // Clients make the promise of a command with `new Promise`, which has no file.
        if (parent === undefined && sites.some((site) => site.getFileName() == null))
          this.#calls.set(promise, { sites: captureCallSites(init, STACK_FRAMES), entry });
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
        if (this.#settled !== null && this.#calls.has(promise)) this.#settled.push(promise);
      },
    });
  }

  /** The stack of the first call whose promise the function settles. */
  settledBy(run: () => void): CallSites | undefined {
    const settled: object[] = [];
    this.#settled = settled;
    try {
      run();
    } finally {
      this.#settled = null;
    }
    const call = settled[0] === undefined ? undefined : this.#calls.get(settled[0]);
    if (call === undefined) return undefined;
    const { sites, entry } = call;
    // What a web framework's plugin writes is not the work of the test that has sent the request.
    const caller = this.#ownersIn(sites).find((owner) => owner !== OF_CLIENT);
    return entry !== undefined && entry.library === caller ? [...sites, ...entry.sites] : sites;
  }

  /** Without repeats, from the innermost frame. */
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

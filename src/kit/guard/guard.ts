/**
 * Stands between a thread and the addresses of Redis, from the first load of the setup entry until the thread ends. The package loads
 * this file outside the sandboxes of test runners, so it outlives their files and keeps none of them in memory.
 */
import { getEnvironmentData, isMainThread, setEnvironmentData } from 'node:worker_threads';
import { TestFiles } from '../../runners/test-files.js';
import { Patches } from '../../runtime/patches.js';
import { perThread } from '../../runtime/thread.js';
import { addressIn } from '../routing/connect.js';
import { joinRouter } from '../routing/router.js';
import { patchBackstop } from './backstop.js';
import { Boundary } from './boundary.js';
import { patchChildren } from './children.js';
import { withAddressesReplaced } from './environment.js';
import { INHERITED, type Inheritance, parseInheritance, replacementOf } from './inheritance.js';
import { noteListeners } from './own-servers.js';
import { PRELOAD, withoutPreload, withPreload } from './preload.js';
import { warnOfOpenSockets } from './too-late.js';
import { UnlistedConnections } from './unlisted.js';
import { patchWorkers } from './workers.js';

interface Guard {
  readonly files: TestFiles<Boundary>;
  readonly patches: Patches;
}

const state = perThread('guard', () => ({ guard: null as Guard | null }));

/**
 * Call it before any `await`. From now on, connections to the addresses of Redis wait for the nodes of this file.
 * @param globals those of the test file.
 */
export function guardFile(globals: typeof globalThis): Boundary {
  const { files } = installed();
  const boundary = new Boundary(globals.process);
  // Servers that the suite has started outlive a file. The nodes of a parent do not count.
  const { latest } = files;
  if (latest?.isInherited === false) Object.assign(boundary.book.data, { own: latest.book.data.own });
  files.add(globals, boundary);
  return boundary;
}

/**
 * In a Node.js child of a test, or in its worker thread: leads the addresses of Redis to the nodes of the parent.
 * @returns false if no test has started this process or thread, and 'missed' if one has, but could not pass the redirects on.
 */
export function followParent(): boolean | 'missed' {
  if (state.guard?.files.latest?.isInherited === true) return true;
  const text = isMainThread ? process.env[INHERITED] : (getEnvironmentData(INHERITED) as string | undefined);
  if (!text) return text === '' && !isMainThread ? 'missed' : false;
  const inheritance = parseInheritance(text);
  hideTraces(inheritance);
  const { files, patches } = installed();
  const boundary = new Boundary(process, inheritance);
  files.add(globalThis, boundary);
  warnOfOpenSockets(boundary.book);
  // The thread of module.register() is started without the class Worker, and runs the preload too.
  setEnvironmentData(INHERITED, text);
  patches.intercept('process.dlopen', (real, self, args) => {
    // valkey-glide connects in native code. An application reads its variables after it has imported the client.
    if (/valkey-glide/.test(String(args[1])) && files.latest === boundary) {
      const replace = replacementOf(boundary.book, boundary.handOver(process.env, false));
      Object.assign(process.env, withAddressesReplaced(process.env, replace));
    }
    return real.apply(self, args);
  });
  return true;
}

/** The child's own code sees the environment and the flags that it was given. Its children get the guard from the guard. */
function hideTraces({ nodeOptions = null }: Inheritance): void {
  const { env, execArgv } = process;
  if (isMainThread) delete env[INHERITED];
  if (execArgv[1] === PRELOAD) execArgv.splice(0, 2);
  // A shell in between may have changed it. A thread may lack the flags of the process.
  const present = env['NODE_OPTIONS'];
  if (present === undefined || withoutPreload(present) === present) return;
  const isOurs = !isMainThread || present === withPreload(nodeOptions ?? undefined);
  const given = isOurs ? nodeOptions : withoutPreload(present) || null;
  if (given === null) delete env['NODE_OPTIONS'];
  else env['NODE_OPTIONS'] = given;
}

function installed(): Guard {
  if (state.guard !== null) return state.guard;
  const patches = new Patches();
  const files = new TestFiles<Boundary>(patches);
  state.guard = { files, patches };
  patches.apply(() => {
    const unlisted = new UnlistedConnections(patches);
    const routed = patchBackstop(patches, () => files.ofCaller([])?.book);
    joinRouter({
      isLast: true,
      rulesFor: (args) => files.ofCaller(args)?.rules ?? [],
      onRealConnection(socket, options, isRouted) {
        routed.add(socket);
        const boundary = files.ofCaller([options]);
        const address = addressIn(options);
        if (isRouted) boundary?.noteConnecting(socket);
        else if (boundary?.book.isMeantAsReal(address) === false) unlisted.watch(socket, address);
      },
      onTlsAround: (socket, secure) => unlisted.watchInstead(socket, secure),
    });
    noteListeners(patches, () => files.latest?.book);
    patchChildren(patches, () => files.ofCaller([]));
    patchWorkers(patches, () => files.ofCaller([]));
  });
  return state.guard;
}

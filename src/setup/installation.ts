/** What the setup entry puts in place for a file: the guard, the deployments behind it, and the session. */
import type { Boundary } from '../kit/guard/boundary.js';
import { guardFile } from '../kit/guard/guard.js';
import { warnOfOpenSockets } from '../kit/guard/too-late.js';
import { setUpDeployments, setUpFile } from '../kit/start/current-deployment.js';
import { endCallsOf, type RunningTest, stopAfterCalls } from '../runners/running-test.js';
import { nextLoopTurn } from '../server/io/natives.js';
import { FileTime } from '../session/file-time.js';
import { repairerOf } from '../session/repair.js';
import { Session } from '../session/session.js';
import { Deployments } from './deployments.js';
import { AddressLender } from './lender.js';
import { ENTRY, type SetupOptions } from './options.js';
import { Surprises } from './surprises.js';

export class Installation {
  readonly options: SetupOptions;
  readonly boundary: Boundary;
  readonly #time: FileTime;
  readonly #deployments: Deployments;
  readonly #lender: AddressLender;
  readonly #surprises: Surprises;
  #session: Session | undefined;
  #hasHadTests = false;

  /** From now on, connections to the addresses of Redis wait for start(). */
  constructor(options: SetupOptions) {
    this.options = options;
    this.boundary = guardFile(globalThis);
    this.#time = new FileTime(options);
    this.#deployments = new Deployments(this.boundary, options);
    this.#lender = new AddressLender(this.#deployments, this.#time);
    this.#surprises = new Surprises(this.boundary.book);
    this.#deployments.onRedirect = (address, place) => this.#surprises.onRedirect(address, place);
    warnOfOpenSockets(this.boundary.book);
  }

  /** Only after start(). */
  get session(): Session {
    return this.#session as Session;
  }

  /** @param earlier settles when the installation before this one has closed. */
  async start(earlier?: Promise<void>): Promise<void> {
    const deployments = this.#deployments;
    const { handles } = deployments;
    try {
      await earlier;
      await deployments.start();
      const { virtualTime = handles.every(({ hasVirtualTime }) => hasVirtualTime), betweenTests } =
        this.options;
      this.#session = await Session.open(handles, {
        call: ENTRY,
        time: virtualTime ? this.#time : null,
        prepare:
          betweenTests === 'flush' || betweenTests === 'reset'
            ? () => this.#prepare(betweenTests)
            : undefined,
        aroundTests: () => this.#aroundTests(),
      });
    } catch (error) {
      await this.close();
      throw error;
    }
    setUpDeployments.push(...handles);
    setUpFile.lender = this.#lender;
    this.boundary.serve(deployments);
  }

  /** @param isInHook false for a concurrent test of Jest. */
  async beginTest(test: RunningTest, isInHook: boolean): Promise<void> {
    this.#surprises.beginTest(test);
    await this.session.beginTest(test, isInHook);
  }

  /** Whether a client is connected, or is connecting, that has not been told to close. */
  async hasClients(): Promise<boolean> {
    const isConnected = (): boolean =>
      this.#running.some(({ parts }) => parts.members.some((node) => node.connectionCount > 0));
    // A command that the last hook did not await connects in a later tick.
    await nextLoopTurn();
    if (this.boundary.hasConnecting) return true;
    if (isConnected() || this.#time.scope?.application.connections.hasPending)
      for (const { parts } of this.#running) await parts.time.settle();
    return isConnected();
  }

  /** @param keepsNodes for clients that were left open, which would otherwise try to reconnect for good. */
  async close(keepsNodes = false): Promise<void> {
    await this.#lender.recall();
    this.boundary.close();
    if (setUpFile.lender === this.#lender) {
      setUpDeployments.splice(0);
      setUpFile.lender = null;
    }
    await this.#session?.close();
    await Promise.all(this.#deployments.handles.map(keepsNodes ? endCallsOf : stopAfterCalls));
  }

  get #running(): Deployments['handles'] {
    return this.#deployments.handles.filter(({ parts }) => !parts.isStopped);
  }

  /** The first test keeps what the import and the hooks have stored. The date never goes back, as the application lives on. */
  async #prepare(how: 'flush' | 'reset'): Promise<void> {
    if (this.#hasHadTests) for (const handle of this.#running) await handle[how]();
    this.#hasHadTests = true;
  }

  /** Faults are undone when the last of the tests that overlap has ended, so that none loses its own. */
  #aroundTests(): () => Promise<void> {
    const repairers = this.options.betweenTests === 'nothing' ? [] : this.#running.map(repairerOf);
    return async () => {
      await this.#lender.recall();
      for (const repair of repairers) await repair();
    };
  }
}

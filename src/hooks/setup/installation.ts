/** What the setup entry puts in place for a file: the deployments, their addresses, and the clock. */
import { existsSync } from 'node:fs';
import type { Deployment } from '../../index.js';
import { setUpDeployments, setUpFile } from '../../kit/start/current-deployment.js';
import { applyEverywhere } from '../../kit/virtual-time/named-sockets.js';
import { Patches } from '../../kit/virtual-time/patches.js';
import { ResetGuard } from '../reset-guard.js';
import { endCallsOf, type RunningTest, stopAfterCalls } from '../runners/running-test.js';
import { patchChildren } from './children.js';
import { Deployments } from './deployments.js';
import { FileTime } from './file-time.js';
import { AddressLender } from './lender.js';
import { ENTRY, type SetupOptions } from './options.js';
import { repairerOf } from './repair.js';

export class Installation {
  readonly options: SetupOptions;
  /** It does nothing without virtual time. */
  readonly time: FileTime;
  readonly #deployments = new Deployments();
  readonly #lender: AddressLender;
  readonly #patches = new Patches();
  /** Faults are undone when the last of them ends, so that no running test loses its own. */
  #runningTests = 0;
  #repairers: (() => Promise<void>)[] = [];
  #hasHadTests = false;

  static async start(options: SetupOptions): Promise<Installation> {
    const installation = new Installation(options);
    try {
      await installation.#start();
      return installation;
    } catch (error) {
      await installation.close();
      throw error;
    }
  }

  private constructor(options: SetupOptions) {
    this.options = options;
    this.time = new FileTime(options);
    this.#lender = new AddressLender(this.#deployments, this.time);
  }

  async #start(): Promise<void> {
    const { options } = this;
    const deployments = this.#deployments;
    await deployments.start(options, this.#patches);
    const { handles } = deployments;
    const { virtualTime = handles.every(({ hasVirtualTime }) => hasVirtualTime) } = options;
    if (virtualTime) await this.time.open(handles);
    const { nameTable } = (handles[0] as Deployment).parts;
    nameTable.redirects = deployments;
    this.#patches.onUndo(applyEverywhere(nameTable));
    patchChildren(this.#patches, deployments, preloadFile());
    setUpDeployments.push(...handles);
    setUpFile.lender = this.#lender;
    this.#patches.onUndo(() => {
      setUpDeployments.splice(0);
      setUpFile.lender = null;
    });
  }

  /** @param isInHook false for a concurrent test of Jest. */
  async beginTest(test: RunningTest, isInHook: boolean): Promise<void> {
    const { betweenTests = 'repair' } = this.options;
    const handles = this.#deployments.handles.filter(({ parts }) => !parts.isStopped);
    this.time.beginTest(test);
    for (const handle of handles) await test.use(handle);
    if (betweenTests !== 'repair' && betweenTests !== 'nothing' && isInHook)
      await ResetGuard.of(this).begin(ENTRY, test, async () => {
        // The first test keeps what the import and the hooks have stored. The date never goes back, as the application lives on.
        if (this.#hasHadTests) for (const handle of handles) await handle[betweenTests]();
        this.#hasHadTests = true;
      });
    if (!test.willEnd) return;
    if (this.#runningTests++ === 0 && betweenTests !== 'nothing') this.#repairers = handles.map(repairerOf);
    test.afterEnd(async () => {
      if (--this.#runningTests > 0) return;
      await this.#lender.recall();
      for (const repair of this.#repairers.splice(0)) await repair();
    });
  }

  /** Whether a client is connected that has not been told to close. */
  async hasClients(): Promise<boolean> {
    const running = this.#deployments.handles.filter(({ parts }) => !parts.isStopped);
    const isConnected = (): boolean =>
      running.some(({ parts }) => parts.members.some((node) => node.connectionCount > 0));
    if (isConnected()) for (const { parts } of running) await parts.time.settle();
    return isConnected();
  }

  /** @param keepsNodes for clients that were left open. If the nodes stopped, they would reconnect to a real server. */
  async close(keepsNodes = false): Promise<void> {
    await this.#lender.recall();
    this.#patches.undo();
    await this.time.close();
    await Promise.all(this.#deployments.handles.map(keepsNodes ? endCallsOf : stopAfterCalls));
  }
}

/** It lies beside the entry points, one folder above this built file. */
function preloadFile(): string | null {
  const file = typeof __dirname === 'string' ? __dirname.replace(/shared$/, 'setup-child.cjs') : '';
  return file.endsWith('.cjs') && existsSync(file) ? file : null;
}

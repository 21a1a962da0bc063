/**
 * Provides the stand-ins, which are built-in replacements for Redis programs and containers: the scripts on
 * the PATH, and the socket at which test processes request servers.
 */

import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { delimiter, dirname, join } from 'node:path';
import type { ClusterHazard } from '../../../api/types/hazards.js';
import { readEnvVariable } from '../../../base/environment.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { addressKeyOf } from '../../../interception/addresses/address-book.js';
import type { HazardDetector } from '../../../kit/components/hazards/hazard-detector.js';
import { UNIX_SOCKET_PREFIX } from '../../../kit/routing-rules/hosts.js';
import { JsonLinesConnection } from '../../../server/io/json-lines.js';
import { resolveVersion } from '../../../server/releases/read-version.js';
import { releaseOf } from '../../../server/releases/releases.js';
import type { LauncherNodes } from '../../launcher/launcher-nodes.js';
import type { StandInServers } from '../../launcher/node-time.js';
import { type LauncherCalls, type LauncherResponse, standInSocketPath } from '../member/calls.js';
import { findProgram, programFolderIn, writePortTools, writeProgram } from '../member/program-files.js';
import type { StandInRequestHandlers } from './request-handlers.js';
import type { RequestingProcess } from './spawned.js';

const PROGRAMS = ['server', 'sentinel', 'cli'];

interface Request {
  readonly name: keyof LauncherCalls;
  readonly request: never;
}

export class StandIns implements StandInServers {
  skippedMs = 0;
  readonly #folder: string;
  readonly #nodes: LauncherNodes;
  readonly #notice: (text: string) => void;
  readonly #server = createServer((socket) => this.#accept(socket));
  readonly #sockets = new Set<Socket>();
  /**
   * The connections of test processes with a request in progress, such as the start of a container. No time
   * is skipped while there are any.
   */
  readonly #working = new Set<Socket>();
  readonly #uses = new Map<string, number>();
  #answers: StandInRequestHandlers | undefined;
  /** The folder of the scripts that replace the Redis programs that are not installed. */
  #programs: string | null = null;
  /** The folder of the wrappers for lsof, fuser, ss and netstat. */
  #portTools: string | null = null;
  #messages = 0;
  #hazards: HazardDetector | null = null;

  constructor(folder: string, nodes: LauncherNodes, notice: (text: string) => void) {
    this.#folder = folder;
    this.#nodes = nodes;
    this.#notice = notice;
  }

  /** The summary line that lists the stand-ins that were used, or null if there were none. */
  get usage(): string | null {
    const uses = [...this.#uses].map(([name, count]) => (count === 1 ? name : `${name} ${count} times`));
    return uses.length === 0
      ? null
      : `stand-ins were used for ${uses.join(', ')}. run --no-stand-ins switches them off.`;
  }

  get hazards(): ClusterHazard[] {
    return this.#hazards?.sinceStart ?? [];
  }

  /** Enables hazard detection on the stand-in servers. Call it before the user's command starts. */
  async recordHazards(): Promise<void> {
    const { HazardDetector } = await import('../../../kit/components/hazards/hazard-detector.js');
    this.#hazards = new HazardDetector([], 1);
  }

  /**
   * Opens the request socket and writes the scripts. Call it between the starts of the nodes and the command.
   */
  async start(): Promise<void> {
    const path = standInSocketPath(this.#folder);
    await once(this.#server.listen(path), 'listening');
    this.#nodes.own(addressKeyOf({ host: UNIX_SOCKET_PREFIX + path, port: 0 }), true);
    mkdirSync(programFolderIn(this.#folder));
    // The scripts are marked as CommonJS, because the temporary folder may be inside a package of ES modules.
    writeFileSync(join(programFolderIn(this.#folder), 'package.json'), '{"type":"commonjs"}');
    const [written] = this.#writePrograms(process.env['PATH'] ?? '');
    this.#programs = written === undefined ? null : dirname(written);
    this.#portTools = writePortTools(this.#folder, process.env['PATH'] ?? '');
  }

  /**
   * Calls `start` with our emulated programs, such as redis-server, on the PATH, and then restores the PATH.
   * The processes of the user's command are recognised by the run's folder in their environment. So the
   * launcher's own helper processes must not inherit this PATH.
   */
  async withPrograms<Result>(start: () => Promise<Result>): Promise<Result> {
    const list = process.env['PATH'];
    if (list === undefined) return await start();
    // The emulated Redis programs go last on the PATH. A real redis-server then wins, even if a script
    // installs it later.
    process.env['PATH'] = [this.#portTools ?? [], list, this.#programs ?? []].flat().join(delimiter);
    try {
      return await start();
    } finally {
      process.env['PATH'] = list;
    }
  }

  async close(): Promise<void> {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
    await this.#answers?.host.close();
  }

  // The following members implement the interface StandInServers.

  setDateBack(byMs: number): void {
    this.skippedMs -= byMs;
    this.#answers?.host.setDateBack(byMs);
  }

  get clockController(): StandInServers['clockController'] {
    return this.#answers?.host.clockController;
  }

  get traffic(): number {
    return this.#messages + (this.clockController?.traffic ?? 0);
  }

  get isCalled(): boolean {
    return this.#working.size > 0 || this.#answers?.host.isEnding === true;
  }

  get isAwaited(): boolean {
    return this.#answers?.host.isAwaited === true;
  }

  /**
   * Writes a script that emulates each Redis and Valkey program that is not on the PATH `list`. The emulated
   * version is taken from REDIS_TEST_CLUSTER_VERSION, or else from the launcher's nodes. The default is the
   * newest version.
   */
  #writePrograms(list: string): string[] {
    const ofNodes = this.#nodes.handles.map((handle) => this.#nodes.optionsOf(handle).version);
    const releases = [readEnvVariable('REDIS_TEST_CLUSTER_VERSION'), ...ofNodes].flatMap(
      (one) => resolveVersion(one) ?? [],
    );
    return ['redis', 'valkey'].flatMap((family) => {
      const tag = releases.map(releaseOf).find((release) => release.family === family)?.number ?? 'latest';
      return PROGRAMS.map((name) => `${family}-${name}`)
        .filter((program) => findProgram(program, list, process.cwd()) === null)
        .map((program) => writeProgram('bin', { folder: this.#folder, program, image: `${family}:${tag}` }));
    });
  }

  #accept(socket: Socket): void {
    const line = new JsonLinesConnection(socket);
    const send = (answer: LauncherResponse): void => {
      this.#messages++;
      line.send(answer);
    };
    const caller: RequestingProcess = {
      gone: new Promise((resolve) => socket.once('close', resolve)),
      onSignal: undefined,
      send: (event) => send({ event }),
      release: () => {
        this.#working.delete(socket);
        for (const signal of early.splice(0)) caller.onSignal?.(signal);
      },
    };
    /** Signals that have come before the server was up. */
    const early: string[] = [];
    const onMessage = (message: unknown): void => {
      this.#messages++;
      const { signal } = Object(message) as { signal?: string };
      if (signal === undefined)
        void this.#answer(message as Request, caller)
          .then(send)
          .then(() => line.close());
      else if (this.#working.has(socket)) early.push(signal);
      else caller.onSignal?.(signal);
    };
    for (const set of [this.#sockets, this.#working]) set.add(socket);
    line.listen(onMessage, () => {
      this.#messages++;
      for (const set of [this.#sockets, this.#working]) set.delete(socket);
    });
  }

  async #answer(message: Request, caller: RequestingProcess): Promise<LauncherResponse> {
    try {
      const { StandInRequestHandlers } = await import('./request-handlers.js');
      this.#answers ??= new StandInRequestHandlers({
        ...{ folder: this.#folder, nodes: this.#nodes, skippedMs: this.skippedMs, notice: this.#notice },
        hazards: this.#hazards,
        onUse: (name) => this.#uses.set(name, (this.#uses.get(name) ?? 0) + 1),
      });
      return { result: (await this.#answers.handlers[message.name](message.request, caller)) ?? null };
    } catch (error) {
      if (error instanceof RedisTestClusterError)
        return { error: { code: error.code, message: error.message } };
      return {
        error: { code: 'START_FAILED', message: `A stand-in has failed: ${(error as Error).message}` },
      };
    } finally {
      caller.release();
    }
  }
}

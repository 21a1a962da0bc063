/**
 * Handles the requests of test processes for stand-in servers and containers. It is loaded on the first
 * request.
 */

import { randomBytes } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeValue } from '../../../base/arguments.js';
import { RedisTestClusterError } from '../../../base/error.js';
import type { HazardDetector } from '../../../kit/components/hazards/hazard-detector.js';
import { syntheticIp } from '../../../kit/routing-rules/hosts.js';
import { releaseTitleOf } from '../../../server/releases/releases.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';
import type { LauncherNodes } from '../../launcher/launcher-nodes.js';
import { type Image, imageOf } from '../images/image.js';
import type { ContainerCreateOptions, ContainerRequest, LauncherCalls } from '../member/calls.js';
import { spawnMarkerPath } from '../member/program-files.js';
import { StandInContainer } from './container.js';
import { checkContainer } from './container-check.js';
import { bindMountsOf, ContainerDisk } from './container-disk.js';
import { StandInServerHost } from './host.js';
import { type RequestingProcess, runServerForProcess } from './spawned.js';

export interface StandInHandlerOptions {
  readonly folder: string;
  readonly nodes: LauncherNodes;
  readonly skippedMs: number;
  readonly hazards: HazardDetector | null;
  notice(text: string): void;
  onUse(name: string): void;
}

type Result<Name extends keyof LauncherCalls> = LauncherCalls[Name][1] extends null
  ? unknown
  : LauncherCalls[Name][1];

type Handlers = {
  readonly [Name in keyof LauncherCalls]: (
    request: LauncherCalls[Name][0],
    caller: RequestingProcess,
  ) => Result<Name> | Promise<Result<Name>>;
};

/** The second byte of the containers' made-up addresses. */
const IP_BLOCK = 60;

export class StandInRequestHandlers {
  readonly host: StandInServerHost;
  readonly #parts: StandInHandlerOptions;
  readonly #containers = new Map<string, StandInContainer>();
  #created = 0;

  readonly handlers: Handlers = {
    release: ({ program, image }) =>
      this.#use(image, `${program} (${releaseTitleOf(known(image).version)})`).version,
    serve: (request, caller) => {
      const image = { ...known(request.image), ...(request.lacksModules && { modules: [] }) };
      writeFileSync(spawnMarkerPath(this.#parts.folder), '');
      return runServerForProcess(caller, request, image, this.host, this.#parts);
    },
    holders: () => ({ launcher: process.pid, holders: this.host.holders }),
    accepts: (request) => this.#accepts(request),
    create: (options) => this.#create(options),
    find: ({ labels }) =>
      [...this.#containers].flatMap(([id, { parts }]) => {
        const own = Object.entries(parts.options.Labels ?? {}).map((label) => label.join('='));
        return labels.every((label) => own.includes(label)) ? id : [];
      }),
    inspect: ({ id }) => this.#container(id).inspect(),
    start: ({ id }) => this.#container(id).start(),
    stop: ({ id, seconds }) => this.#container(id).stop(seconds),
    signal: ({ id, signal }) => this.#container(id).signal(signal),
    pause: ({ id, isPaused }) => this.#container(id).setPaused(isPaused),
    remove: async ({ id }) => {
      const container = this.#container(id);
      this.#containers.delete(id);
      await container.stop(0);
      container.parts.disk.clear('/');
    },
    logs: async ({ id, sinceMs, tail, follows }, { send, release, gone }) => {
      const { log, ended } = this.#container(id);
      for (const event of log.since(sinceMs, tail)) send(event);
      release();
      if (follows) await log.follow(send, Promise.race([ended, gone]));
    },
    exec: ({ id, Tty: isTty = false, ...request }, { send, release }) => {
      release();
      const printer = (stream: 'stdout' | 'stderr') => (text: string) =>
        send(isTty ? { stdout: text.replaceAll('\n', '\r\n') } : { [stream]: text });
      return this.#container(id).exec(request, {
        stdin: '',
        isTty,
        print: printer('stdout'),
        printError: printer('stderr'),
      });
    },
    copy: ({ id, source, target }) => this.#container(id).parts.disk.copy(source, target),
    locate: ({ id, path }) => {
      const real = this.#container(id).parts.disk.realPathOf(path);
      if (existsSync(real)) return real;
      throw new RedisTestClusterError(
        'INVALID_ARGUMENT',
        `Could not find the file ${describeValue(path)} in container ${id}. A stand-in has only the files of its server, and those that were copied or mounted.`,
      );
    },
  };

  constructor(parts: StandInHandlerOptions) {
    this.#parts = parts;
    this.host = new StandInServerHost(parts.skippedMs, parts.hazards);
  }

  async #accepts(request: ContainerRequest): Promise<boolean> {
    const { options } = request;
    const [name, image] = [describeValue(options.Image), imageOf(options.Image)];
    try {
      if (image === null) throw new UnsupportedContainer('its image is none of those that have a stand-in');
      const ignored = await checkContainer(image, request, bindMountsOf(options, this.#volumes));
      if (ignored.length > 0)
        this.#parts.notice(`On the stand-in for ${name}, these have no effect: ${ignored.join(', ')}.`);
      return true;
    } catch (error) {
      if (!(error instanceof UnsupportedContainer)) throw error;
      this.#parts.notice(`The container of ${name} goes to Docker, because ${error.message}.`);
      return false;
    }
  }

  #create(options: ContainerCreateOptions): string {
    const { folder, nodes, notice } = this.#parts;
    if ([...this.#containers.values()].some(({ name }) => name === options.name))
      throw new RedisTestClusterError(
        'IN_USE',
        `Conflict. The container name ${describeValue(`/${options.name}`)} is already in use. Stop that container first.`,
      );
    const image = this.#use(options.Image, `the image ${describeValue(options.Image.replace(/@.*/, '@…'))}`);
    const id = randomBytes(32).toString('hex');
    const ip = syntheticIp((block) => IP_BLOCK + block, this.#created++);
    const disk = new ContainerDisk(
      join(folder, 'containers', id.slice(0, 12)),
      bindMountsOf(options, this.#volumes),
      Object.keys(options.HostConfig.Tmpfs ?? {}),
    );
    const onPort = (port: number, inner: number, isOpen: boolean): void => {
      nodes.own(`localhost:${port}`, isOpen);
      if (isOpen) nodes.forward(`${ip}:${inner}`, port);
    };
    this.#containers.set(
      id,
      new StandInContainer({ id, ip, image, options, disk, host: this.host, onPort, notice }),
    );
    return id;
  }

  get #volumes(): string {
    return join(this.#parts.folder, 'volumes');
  }

  #use(reference: string, name: string): Image {
    const image = known(reference);
    if (image.notice !== null) this.#parts.notice(image.notice);
    this.#parts.onUse(name);
    return image;
  }

  #container(id: string): StandInContainer {
    const container = this.#containers.get(id);
    if (container !== undefined) return container;
    throw new RedisTestClusterError('STOPPED', `No such container: ${id}`);
  }
}

function known(reference: string): Image {
  const image = imageOf(reference);
  if (image !== null) return image;
  throw new RedisTestClusterError('UNSUPPORTED', `The image ${describeValue(reference)} has no stand-in.`);
}

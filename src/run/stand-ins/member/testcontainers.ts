/**
 * Makes Testcontainers start built-in servers instead of Redis containers. The library runs as usual, with
 * its hooks and wait strategies, but its Docker API calls go to `redis-test-cluster run`. Containers that are
 * not emulated still go to Docker.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { resolve } from 'node:path';
import { types } from 'node:util';
import { wantsRealContainer } from '../../../kit/backends/container/real-container.js';
import { canonicalHost } from '../../../kit/routing/hosts.js';
import { Patches } from '../../../runtime/patches.js';
import type { Journal } from '../../member/journal.js';
import type { Redirects } from '../../member/redirects.js';
import { type ContainerRequest, type CreateOptions, callLauncher } from './calls.js';
import { DockerApi, type Tar } from './docker-api.js';

type Copies = ContainerRequest['copies'];

interface WaitStrategy {
  /** The nested strategies of Wait.forAll(). */
  readonly waitStrategies?: readonly WaitStrategy[];
  /** The shell command of Wait.forSuccessfulCommand(). */
  readonly command?: unknown;
}

/** A GenericContainer, with the fields that it gives to its subclasses in releases 10 to 12. */
export interface Builder {
  readonly createOpts: Omit<CreateOptions, 'HostConfig'>;
  readonly hostConfig: CreateOptions['HostConfig'];
  readonly networkMode?: string;
  readonly waitStrategy?: WaitStrategy;
  readonly copyToContainerOptions?: object;
  readonly filesToCopy?: Copies;
  readonly directoriesToCopy?: Copies;
  readonly contentsToCopy?: readonly { readonly content: unknown; readonly target: string }[];
  start(this: Builder): Promise<Started>;
}

interface Started {
  readonly boundPorts?: { iterator(): Iterable<readonly [unknown, number]> };
  getHost(): string;
}

interface Client {
  readonly container: object;
}

/** One loaded copy of Testcontainers. */
export interface Library {
  readonly member: { readonly folder: string; readonly journal: Journal; readonly redirects: Redirects };
  /** The current implementation of the library's getContainerRuntimeClient(). */
  findClient(): Promise<Client>;
  readonly containerClient: { readonly DockerContainerClient: new (api: DockerApi) => object };
  readonly reaper: { getReaper(client: Client): Promise<unknown> };
  tar(): Tar;
}

const HOST = { host: 'localhost', hostIps: [{ address: '127.0.0.1', family: 4 }] };

const clients = new WeakMap<Library, Client>();
/** Holds the fake Docker client while Testcontainers works on an emulated container. */
const scope = new AsyncLocalStorage<Client | undefined>();
let openScopes = 0;

export async function startContainer(
  library: Library,
  builder: Builder,
  start: () => Promise<Started>,
): Promise<Started> {
  const { folder, redirects } = library.member;
  const image = String(builder.createOpts?.Image);
  const mayBeRedis = /redis|valkey/i.test(image);
  const isOffered = mayBeRedis && redirects.services.hasStandIns && !wantsRealContainer(builder);
  if (isOffered && (await callLauncher(folder, 'accepts', requestOf(builder)).result)) {
    const client = clientOf(library);
    const standIn = await within(client, start);
    // Read the launcher's updates, which now list the container's ports. A client that connected to those
    // ports too early was redirected to the launcher's nodes, and this closes its connection.
    library.member.journal.catchUp();
    return scoped(client, standIn);
  }
  // This container needs real Docker. A hook of an emulated container may be starting it, so make sure that
  // it does not inherit that container's fake Docker client.
  const started = await (openScopes > 0 ? within(undefined, start) : start());
  const allowPorts = (): void => {
    const host = canonicalHost(started.getHost());
    for (const [, port] of started.boundPorts?.iterator() ?? [])
      redirects.boundary.book.own.opened({ host, port });
  };
  // Clients may reach a real Redis container that the suite has started. Its ports are registered again after
  // a restart, which may change them.
  if (mayBeRedis) afterEach(started, 'restart', allowPorts)();
  return started;
}

function afterEach(owner: object, name: string, then: () => void): () => void {
  const method = Reflect.get(owner, name) as (...args: unknown[]) => Promise<unknown>;
  define(owner, name, (...args: unknown[]) => method.apply(owner, args).finally(then));
  return then;
}

function requestOf(builder: Builder): ContainerRequest {
  const { filesToCopy = [], directoriesToCopy = [], contentsToCopy = [], networkMode = 'bridge' } = builder;
  const flat = (one?: WaitStrategy): WaitStrategy[] =>
    one?.waitStrategies?.flatMap(flat) ?? (one ? [one] : []);
  const strategies = flat(builder.waitStrategy);
  const waitsFor = (name: string): boolean => strategies.some((one) => one.constructor.name === name);
  const needs = [
    networkMode !== 'bridge' &&
      'it is on a Docker network, where other containers could not reach a stand-in',
    waitsFor('HttpWaitStrategy') && 'it waits for HTTP',
    waitsFor('OneShotStartupCheckStrategy') && 'it waits for its own end',
  ];
  return {
    options: { ...builder.copyToContainerOptions, ...builder.createOpts, HostConfig: builder.hostConfig },
    copies: [...filesToCopy, ...directoriesToCopy].map((one) => ({ ...one, source: resolve(one.source) })),
    texts: Object.fromEntries(
      contentsToCopy.flatMap(({ content, target }) =>
        typeof content === 'string' || types.isUint8Array(content)
          ? [[target, Buffer.from(content as string).toString()]]
          : [],
      ),
    ),
    scripts: strategies.flatMap(({ command }) => (typeof command === 'string' ? command : [])),
    needs: needs.find((need) => need !== false) ?? null,
  };
}

function clientOf(library: Library): Client {
  const known = clients.get(library);
  if (known !== undefined) return known;
  const api = new DockerApi(library.member.folder, library.tar);
  const client = {
    info: { containerRuntime: HOST },
    container: new library.containerClient.DockerContainerClient(api),
    image: { pull: async () => undefined, exists: async () => true, inspect: async () => ({ Config: {} }) },
    // Joining a network does nothing: only exposeHostPorts() asks for it, and the server is on the host
    // already.
    network: { getById: (id: string) => ({ id, connect: async () => undefined }) },
  };
  clients.set(library, client);
  const { findClient } = library;
  library.findClient = async () =>
    scope.getStore() ??
    withStandIns(await findClient().catch((error: Error) => withoutDocker(error)), client, api);
  // Emulated containers need no reaper (Ryuk), because they end with the launcher.
  new Patches().intercept(
    'testcontainers.getReaper',
    async (real, self, args) =>
      args[0] === client ? { sessionId: 'redis-test-cluster' } : await real.apply(self, args),
    library.reaper,
  );
  return client;
}

/**
 * Returns a client that sends each call to Docker or to the launcher, depending on the container's id. It
 * serves direct calls such as `client.container.getById(id).pause()`.
 */
function withStandIns(docker: Client, own: Client, api: DockerApi): Client {
  const route = (ofDocker: object, ofOwn: object): object =>
    new Proxy(ofDocker, {
      get(_, name) {
        const value: unknown = Reflect.get(ofDocker, name);
        if (name === 'dockerode') return route(value as object, api);
        if (typeof value !== 'function') return value;
        return (...args: unknown[]) => {
          const owner = api.has(Object(args[0]).id ?? args[0]) ? ofOwn : ofDocker;
          return Reflect.apply(Reflect.get(owner, name), owner, args);
        };
      },
    });
  return Object.assign(Object.create(docker), { container: route(docker.container, own.container) });
}

/**
 * Returns a client for a machine without Docker, whose calls all throw the error from the search for Docker.
 */
function withoutDocker(error: Error): Client {
  const fail = (): never => {
    throw error;
  };
  const failing: object = new Proxy({}, { get: (_, name) => (name === 'dockerode' ? failing : fail) });
  const parts = { container: failing, image: failing, network: failing, compose: failing };
  return { ...parts, info: { containerRuntime: HOST } } as Client;
}

async function within<Result>(client: Client | undefined, run: () => Promise<Result>): Promise<Result> {
  openScopes++;
  try {
    return await scope.run(client, run);
  } finally {
    // The AsyncLocalStorage is disabled when unused, because it slows down every promise in the process.
    if (--openScopes === 0) scope.disable();
  }
}

/** Makes the methods of a started or stopped container talk to the launcher. */
function scoped<Container extends object>(client: Client, container: Container): Container {
  const prototype: object = Object.getPrototypeOf(container);
  for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(prototype)))
    if (types.isAsyncFunction(value))
      define(container, name, async (...args: unknown[]) => {
        const result = await within<object>(client, () => Reflect.apply(value as never, container, args));
        return name === 'stop' ? scoped(client, result) : result;
      });
  return container;
}

function define(owner: object, name: string, value: unknown): void {
  Object.defineProperty(owner, name, { value, writable: true, configurable: true });
}

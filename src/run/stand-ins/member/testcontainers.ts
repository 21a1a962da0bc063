/**
 * Makes Testcontainers start built-in servers instead of Redis containers. The library runs as usual, with
 * its hooks and wait strategies, but its Docker API calls go to `redis-test-cluster run`. Containers that are
 * not emulated still go to Docker.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { resolve } from 'node:path';
import { types } from 'node:util';
import { REDIS_PORT, SENTINEL_PORT } from '../../../interception/addresses/urls.js';
import { wantsRealContainer } from '../../../kit/backends/container/real-container.js';
import { canonicalHost } from '../../../kit/routing-rules/hosts.js';
import { Patches } from '../../../runtime/patches.js';
import type { Journal } from '../../member/journal.js';
import type { Redirects } from '../../member/redirects.js';
import { type ContainerCreateOptions, type ContainerRequest, callLauncher } from './calls.js';
import { DockerApi, type Tar } from './docker-api.js';

type Copies = ContainerRequest['copies'];

interface WaitStrategy {
  /** The nested strategies of Wait.forAll(). */
  readonly waitStrategies?: readonly WaitStrategy[];
  /** The shell command of Wait.forSuccessfulCommand(). */
  readonly command?: unknown;
}

/** A GenericContainer, with the fields that it gives to its subclasses in releases 10 to 12. */
export interface ContainerBuilder {
  readonly createOpts: Omit<ContainerCreateOptions, 'HostConfig'>;
  readonly hostConfig: ContainerCreateOptions['HostConfig'];
  readonly networkMode?: string;
  readonly waitStrategy?: WaitStrategy;
  readonly copyToContainerOptions?: object;
  readonly filesToCopy?: Copies;
  readonly directoriesToCopy?: Copies;
  readonly contentsToCopy?: readonly { readonly content: unknown; readonly target: string }[];
  start(this: ContainerBuilder): Promise<object>;
}

interface Client {
  readonly container: object;
}

interface DockerClient extends Client {
  readonly info: { readonly containerRuntime: { readonly host: string } };
  readonly container: { inspect(container: object): Promise<Inspection> };
}

/** The parts of `docker inspect` that are used here. */
interface Inspection {
  readonly Config?: { readonly Image?: string; readonly Labels?: Record<string, string> | null };
  readonly NetworkSettings?: {
    readonly Ports?: Record<string, readonly { readonly HostIp: string; readonly HostPort: string }[] | null>;
  };
}

/** The arguments of the library's waitForContainer(). A port is 6379 in release 10, and '6379/tcp' from 11 on. */
export type WaitArguments = [
  client: DockerClient,
  container: object,
  strategy: WaitStrategy,
  ports: { iterator(): Iterable<readonly [inContainer: number | string, onHost: number]> },
];

/** One loaded copy of Testcontainers. */
export interface TestcontainersLibrary {
  readonly member: { readonly folder: string; readonly journal: Journal; readonly redirects: Redirects };
  /** The current implementation of the library's getContainerRuntimeClient(). */
  findClient(): Promise<Client>;
  readonly containerClient: { readonly DockerContainerClient: new (api: DockerApi) => object };
  readonly reaper: { getReaper(client: Client): Promise<unknown> };
  tar(): Tar;
}

const HOST = { host: 'localhost', hostIps: [{ address: '127.0.0.1', family: 4 }] };
const REDIS_IMAGE = /redis|valkey/i;
const SERVER_IMAGE = /(^|\/)(redis|valkey)(-(stack|server|cluster|sentinel|bundle))*([:@][^/]*)?$/i;
const TOOL_IMAGE = /(redis|valkey)[-_]?(exporter|insight|commander)/i;
const REDIS_PORTS = [REDIS_PORT, SENTINEL_PORT].flatMap((port) => [port, `${port}/tcp`]);

const clients = new WeakMap<TestcontainersLibrary, Client>();
/** The images that the suite has started in Docker with a GenericContainer. */
const startedImages = new Set<string>();
/** Holds the fake Docker client while Testcontainers works on an emulated container. */
const scope = new AsyncLocalStorage<Client | undefined>();
let openScopes = 0;

export async function startContainer(
  library: TestcontainersLibrary,
  builder: ContainerBuilder,
  start: () => Promise<object>,
): Promise<object> {
  const { folder, redirects } = library.member;
  const image = String(builder.createOpts?.Image);
  const mayBeRedis = REDIS_IMAGE.test(image);
  const isOffered = mayBeRedis && redirects.services.hasStandIns && !wantsRealContainer(builder);
  if (isOffered && (await callLauncher(folder, 'accepts', requestOf(builder)).result)) {
    const client = clientOf(library);
    const standIn = await within(client, start);
    // Read the launcher's updates, which now list the container's ports. A client that connected to those
    // ports too early was redirected to the launcher's nodes, and this closes its connection.
    library.member.journal.catchUp();
    return scoped(client, standIn);
  }
  startedImages.add(image);
  // This container needs real Docker. A hook of an emulated container may be starting it, so make sure that
  // it does not inherit that container's fake Docker client.
  return await (openScopes > 0 ? within(undefined, start) : start());
}

/**
 * Lets clients reach a real Redis container. The library waits for a container whenever it has learnt its
 * ports: at a start, a reuse and a restart, and for each service of a DockerComposeEnvironment.
 */
export async function waitForContainer(
  library: TestcontainersLibrary,
  [client, container, strategy, ports]: WaitArguments,
  wait: () => unknown,
): Promise<unknown> {
  const published = [...ports.iterator()];
  if (client === clients.get(library) || published.length === 0) return await wait();
  // If the container is gone already, the wait strategy reports that.
  const inspection = await client.container.inspect(container).catch((): Inspection => ({}));
  // Other ports are left alone, because no time is skipped after a connection to a real Redis.
  const isRedis = hasRedisImage(inspection);
  const allowPorts = (): void => {
    for (const [inContainer, port] of published)
      if (isRedis || REDIS_PORTS.includes(inContainer))
        library.member.redirects.redirector.book.own.opened({ host: hostOf(client, inspection, port), port });
  };
  // A wait strategy of the suite may use a Redis client, so it needs the ports first. The library's own probes
  // must not count as connections to Redis, or no time would be skipped beside a service that no test uses.
  const probes = includes(strategy, 'HostPortWaitStrategy') || includes(strategy, 'HttpWaitStrategy');
  if (!probes) allowPorts();
  const result = await wait();
  if (probes) allowPorts();
  return result;
}

/** Compose files also have tools such as redis_exporter, so there the image must be named like a server. */
function hasRedisImage({ Config }: Inspection): boolean {
  const [image, project] = [Config?.Image ?? '', Config?.Labels?.['com.docker.compose.project']];
  if (project === undefined) return REDIS_IMAGE.test(image);
  // A GenericContainer has that label too if Compose has built its image, or if the suite has set it.
  if (startedImages.has(image) && REDIS_IMAGE.test(image) && !TOOL_IMAGE.test(image)) return true;
  // Compose names an image that it builds after the project and the service.
  return SERVER_IMAGE.test(image.startsWith(`${project}-`) ? image.slice(`${project}-`.length) : image);
}

/**
 * The host at which a published port is reached. If the port is bound to one address such as 127.0.0.2, localhost
 * must stay redirected, because the developer's own Redis can listen there.
 */
function hostOf(client: DockerClient, { NetworkSettings }: Inspection, port: number): string {
  const engine = canonicalHost(client.info.containerRuntime.host);
  const hosts = Object.values(NetworkSettings?.Ports ?? {})
    .flatMap((bindings) => bindings ?? [])
    .filter(({ HostPort }) => Number(HostPort) === port)
    .map(({ HostIp }) => canonicalHost(HostIp));
  return engine !== 'localhost' || hosts.includes('localhost') ? engine : (hosts[0] ?? engine);
}

function strategiesIn(strategy?: WaitStrategy): WaitStrategy[] {
  return strategy?.waitStrategies?.flatMap(strategiesIn) ?? (strategy ? [strategy] : []);
}

function includes(strategy: WaitStrategy | undefined, className: string): boolean {
  return strategiesIn(strategy).some((one) => one.constructor.name === className);
}

function requestOf(builder: ContainerBuilder): ContainerRequest {
  const { filesToCopy = [], directoriesToCopy = [], contentsToCopy = [], networkMode = 'bridge' } = builder;
  const waitsFor = (className: string): boolean => includes(builder.waitStrategy, className);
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
    scripts: strategiesIn(builder.waitStrategy).flatMap(({ command }) =>
      typeof command === 'string' ? command : [],
    ),
    needs: needs.find((need) => need !== false) ?? null,
  };
}

function clientOf(library: TestcontainersLibrary): Client {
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

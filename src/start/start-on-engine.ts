/** Starts a cluster whose nodes are processes of a real server. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { ProcessWithPorts } from '../backends/built-in/process-with-ports.js';
import { ContainerMachine } from '../backends/container/container-machine.js';
import type { Engine } from '../backends/process/engine.js';
import { type InnerPorts, LocalMachine, type Machine } from '../backends/process/machine.js';
import type { Place } from '../backends/process/place.js';
import { assertPossible, unsupported } from '../backends/process/refusals.js';
import { configurationOf, TLS_FILES } from '../backends/process/server-configuration.js';
import { ServerDisk } from '../backends/process/server-disk.js';
import { ServerLife } from '../backends/process/server-life.js';
import { ServerProcess } from '../backends/process/server-process.js';
import { ServerTime } from '../backends/process/server-time.js';
import { pause, whileAwake } from '../backends/process/while-awake.js';
import { BusProxy } from '../backends/proxy/bus-proxy.js';
import { RedisTestClusterError } from '../base/error.js';
import type { ToldAddress } from '../cluster/describe/endpoint.js';
import type { ConfigValue } from '../config/config.js';
import type { Identity } from '../io/certificate.js';
import { realNowMs } from '../io/natives.js';
import { NodePorts } from '../io/node-ports.js';
import { RealTimePump } from '../io/real-time-pump.js';
import type { TlsSettings } from '../io/tls-settings.js';
import type { MemoryStorage } from '../network/memory-storage.js';
import { Network } from '../network/network.js';
import type { RedisVersion } from '../releases/releases.js';
import type { ByteString } from '../resp/byte-string.js';
import { EventLog } from '../testkit/events/event-log.js';
import { logListenerOfEnvironment } from '../testkit/events/logging.js';
import { FORMATION_LIMIT_MS } from '../testkit/lifecycle/lifecycle.js';
import { zoneDirective } from '../testkit/nodes/zones.js';
import { Random } from '../time/random.js';
import { VirtualClock } from '../time/virtual-clock.js';
import { Cluster } from '../topologies/cluster/cluster.js';
import { nodesConfsOf, type PlannedAddress, planCluster } from '../topologies/cluster/formation.js';
import type { ResolvedClusterOptions } from './cluster-options.js';
import { identityFor, tlsFor } from './tls.js';

/** Nobody can make the time of real servers pass: failures are noticed soon, unless the test says otherwise. */
const NODE_TIMEOUT_MS = 2000;
/** A master takes no part before (CLUSTER_WRITABLE_DELAY of cluster.c): until then there is nothing to see. */
const FIRST_SERVICE_MS = 1950;
/** Real time between two looks at the servers that nobody waits for. */
const LOOK_MS = 250;

export function startOnEngine(options: ResolvedClusterOptions, engine: Engine): Promise<Cluster> {
  return whileAwake(() => start(options, engine));
}

async function start(options: ResolvedClusterOptions, engine: Engine): Promise<Cluster> {
  const machine =
    'image' in engine
      ? new ContainerMachine(engine.image, options.masters * (1 + options.replicas))
      : new LocalMachine(engine);
  let builder: EngineBuilder | null = null;
  try {
    await machine.begin();
    builder = new EngineBuilder(options, machine, await machine.release());
    return await builder.build();
  } catch (error) {
    await (builder ?? machine).end();
    throw error instanceof RedisTestClusterError ? error : startError(error as Error);
  }
}

function startError(cause: Error): RedisTestClusterError {
  return new RedisTestClusterError('START_FAILED', `startCluster(): ${cause.message}`, { cause });
}

/** Where clients find a node, and where its server listens. */
interface Site {
  readonly ports: NodePorts;
  readonly inner: InnerPorts;
}

class EngineBuilder {
  readonly #options: ResolvedClusterOptions;
  readonly #machine: Machine;
  readonly #version: RedisVersion;
  readonly #pump = new RealTimePump(new VirtualClock(Math.floor(realNowMs())), 'manual');
  readonly #network = new Network(this.#pump.clock);
  readonly #random: Random;
  readonly #identity: Identity | null;
  readonly #tls: TlsSettings | null;
  readonly #proxy: BusProxy;
  readonly #log = new EventLog();
  readonly #ports: NodePorts[] = [];
  readonly #processes = new Set<ServerProcess>();
  #folders = 0;

  constructor(options: ResolvedClusterOptions, machine: Machine, version: RedisVersion) {
    this.#options = options;
    this.#machine = machine;
    this.#version = version;
    this.#random = new Random(options.seed);
    this.#identity = identityFor(options);
    this.#tls = tlsFor({ ...options, version }, this.#identity);
    this.#proxy = new BusProxy(this.#pump, version, this.#tls, (process) =>
      process instanceof ServerProcess && process.isRunning ? process.runner.bus : null,
    );
    this.#pump.flowWithRealTime();
  }

  async build(): Promise<Cluster> {
    const { masters, replicas, formed, seed } = this.#options;
    const count = masters * (1 + replicas);
    const sites = await Promise.all(Array.from({ length: count }, (_, index) => this.#openSite(index)));
    const plan = formed
      ? planCluster(
          sites.map((site) => this.#announcedOf(site)),
          masters,
          this.#random,
        )
      : null;
    const contents =
      plan === null ? null : nodesConfsOf(plan, { version: this.#version, tls: this.#options.tls });
    const processes = sites.map((site, index) =>
      this.#createProcess(site, this.#newDisk(contents?.[index] ?? '')),
    );
    const time = new ServerTime(this.#pump, this.#processes);
    let life: ServerLife | null = null;
    const cluster = new Cluster({
      seed,
      reportFolder: this.#options.report,
      pump: this.#pump,
      network: this.#network,
      connector: this.#proxy,
      log: this.#log,
      ports: this.#ports,
      identity: this.#identity,
      processes,
      addProcess: (disk, version) => this.#addProcess(disk, version),
      servers: {
        time,
        assertPossible: (call) => assertPossible(call, this.#machine.reachesUs),
        createLife: (owner) => {
          life = new ServerLife(owner);
          return life;
        },
      },
    });
    const stopLooking = time.lookEvery(LOOK_MS);
    cluster.parts.life.onStop(() => {
      stopLooking();
      return this.#endServers();
    });
    const startedAtMs = realNowMs();
    try {
      this.#pump.input(() => {
        for (const { process } of processes) process.start();
      });
      await time.settle();
      if (formed) {
        await pause(startedAtMs + FIRST_SERVICE_MS - realNowMs());
        await cluster.waitFor('ok', { timeout: FORMATION_LIMIT_MS });
      }
      await (life as ServerLife | null)?.rememberServers();
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    if (this.#options.mapAddresses !== null) cluster.mapAddresses(this.#options.mapAddresses);
    cluster.parts.addresses.remember();
    cluster.parts.clients.reset();
    cluster.parts.events.beginTimeline();
    return cluster;
  }

  /** Gives back what a failed start had taken. */
  async end(): Promise<void> {
    this.#pump.stop();
    await Promise.all(this.#ports.map((ports) => ports.giveBack()));
    await this.#endServers();
  }

  async #endServers(): Promise<void> {
    await Promise.all([...this.#processes].map((process) => process.settled().catch(() => undefined)));
    await this.#machine.end();
  }

  async #openSite(index: number): Promise<Site> {
    const { host, port } = this.#options;
    const wanted = port === null ? null : port + index;
    const ports = await NodePorts.open(this.#pump, this.#proxy, host, wanted, this.#tls);
    this.#ports.push(ports);
    return { ports, inner: await this.#machine.takePorts(host) };
  }

  /** Where the other servers are told that it is. */
  #announcedOf({ ports, inner }: Site): PlannedAddress {
    const { port, busPort } = this.#machine.reachesUs ? ports : inner;
    return { ip: ports.host, port, busPort };
  }

  async #addProcess(disk?: MemoryStorage, version = this.#version): Promise<ProcessWithPorts> {
    if (version !== this.#version)
      throw unsupported(
        'addNode() of another release',
        'leave the version out: all nodes are of the release of the engine',
      );
    const site = await this.#openSite(this.#ports.length);
    return this.#createProcess(site, disk instanceof ServerDisk ? disk : this.#newDisk(''));
  }

  #newDisk(nodesConf: string): ServerDisk {
    const path = join(this.#machine.directory, String(++this.#folders));
    mkdirSync(path);
    const disk = new ServerDisk(path);
    for (const [file, content] of Object.entries(this.#options.files)) disk.save(file, content);
    disk.save('nodes.conf', nodesConf);
    if (this.#identity !== null)
      for (const part of ['cert', 'key'] as const) disk.save(TLS_FILES[part], this.#identity[part]);
    return disk;
  }

  #createProcess(site: Site, disk: ServerDisk): ProcessWithPorts {
    const { ports, inner } = site;
    const { host, port, busPort } = ports;
    const machine = this.#machine;
    const onLog = this.#options.onLog ?? logListenerOfEnvironment();
    const nowMs = (): number => Math.floor(realNowMs());
    const config = withNodeTimeout(this.#options.config);
    const placeAt = (innerPort: number): Place => ({
      host,
      port: innerPort,
      tls: this.#tls?.client ?? null,
    });
    const peerSource = machine.reachesUs ? peerSourceOf(host) : null;
    const process = new ServerProcess(
      this.#network,
      this.#random,
      {
        runner: machine.runnerOf({
          disk,
          place: placeAt(inner.port),
          bus: placeAt(inner.busPort),
          configuration: configurationOf({
            announced: this.#announcedOf(site),
            // Who was never met does not know where he is.
            tellsIp: this.#options.formed,
            inner,
            bind: machine.bindOf(host),
            directory: disk.path,
            peerSource,
            identity: this.#identity,
            config: { ...zoneDirective(this.#options, this.#ports.indexOf(ports)), ...config },
          }),
        }),
        version: this.#version,
        host,
        port,
        busPort,
        storage: disk,
        pump: this.#pump,
        config,
        login: () => passwordOf(process),
        peerSource,
        nameOfInnerPort: (wanted) =>
          [...this.#processes].find(({ runner }) => runner.place.port === wanted)?.name ?? 'outside',
        ...(machine.reachesUs ? {} : { placeOf: (id: string) => this.#placeOf(id) }),
      },
      {
        onEvent: ({ name }, event) => this.#log.record({ atMs: nowMs(), node: name, event }),
        onLog: ({ name }, level, text) => onLog?.({ atMs: nowMs(), node: name, level, text }),
        onStateChanged: ({ isRunning }) => {
          if (!isRunning) ports.close().catch(() => undefined);
        },
      },
    );
    this.#processes.add(process);
    ports.attach(process);
    return { process, ports };
  }

  /** Servers that do not reach us announce where they are themselves; clients go through our proxies all the same. */
  #placeOf(id: string): ToldAddress | null {
    for (const process of this.#processes) {
      const { ip, port } = process.options;
      const own = process.isRunning ? process.node.cluster?.state.myself.id : process.lastIdentity?.id;
      if (own === id) return { host: ip, port };
    }
    return null;
  }
}

/** Servers connect to each other from there, where a system has more than one address of its own. */
function peerSourceOf(host: string): string | null {
  return process.platform === 'linux' && host === '127.0.0.1' ? '127.0.0.99' : null;
}

function passwordOf(server: ServerProcess): readonly ByteString[] {
  const { requirepass } = server.node.config.values;
  return requirepass === '' ? [] : [requirepass];
}

function withNodeTimeout(
  config: Readonly<Record<string, ConfigValue>>,
): Readonly<Record<string, ConfigValue>> {
  const isGiven = Object.keys(config).some((name) => name.toLowerCase() === 'cluster-node-timeout');
  return isGiven ? config : { ...config, 'cluster-node-timeout': NODE_TIMEOUT_MS };
}

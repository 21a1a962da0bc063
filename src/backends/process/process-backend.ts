/** Runs nodes as processes of a real server, on this machine or in a container. */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { RedisTestClusterError } from '../../base/error.js';
import type { ToldAddress } from '../../cluster/describe/endpoint.js';
import type { ConfigValue } from '../../config/config.js';
import type { Identity } from '../../io/certificate.js';
import { realNowMs } from '../../io/natives.js';
import { NodePorts } from '../../io/node-ports.js';
import { RealTimePump } from '../../io/real-time-pump.js';
import type { TlsSettings } from '../../io/tls-settings.js';
import { Network } from '../../network/network.js';
import type { BackendKind, Capability } from '../../protocol/capabilities.js';
import { CAPABILITIES } from '../../protocol/capabilities.js';
import type { RedisVersion } from '../../releases/releases.js';
import { toByteString } from '../../resp/byte-string.js';
import { Random } from '../../time/random.js';
import { VirtualClock } from '../../time/virtual-clock.js';
import type {
  Backend,
  BackendOptions,
  BackendTime,
  Instance,
  NodeAddress,
  NodeObserver,
  NodePlan,
  UnderWay,
} from '../backend.js';
import { directive } from '../backend.js';
import { ContainerMachine } from '../container/container-machine.js';
import { BusProxy } from '../proxy/bus-proxy.js';
import { identityFor, tlsFor } from '../tls.js';
import type { Engine } from './engine.js';
import { type InnerPorts, LocalMachine, type Machine } from './machine.js';
import { OwnUser } from './own-user.js';
import type { Place } from './place.js';
import { captureServers } from './server-baseline.js';
import { configurationOf, TLS_FILES } from './server-configuration.js';
import { ServerDisk } from './server-disk.js';
import { ServerProcess } from './server-process.js';
import { ServerTime } from './server-time.js';
import { whileAwake } from './while-awake.js';

/** Nobody can make the time of real servers pass: failures are noticed soon, unless the test says otherwise. */
const NODE_TIMEOUT_MS = 2000;
/** Real time between two looks at the servers that nobody waits for. */
const LOOK_MS = 250;

/** @param nodeCount how many nodes there are at first. */
export function openProcessBackend(
  options: BackendOptions,
  engine: Engine,
  nodeCount: number,
  observer: NodeObserver,
): Promise<Backend> {
  return whileAwake(async () => {
    const machine =
      'image' in engine ? new ContainerMachine(engine.image, nodeCount) : new LocalMachine(engine);
    try {
      await machine.begin();
      // A server cannot have both an ACL file and users in its configuration.
      const user = 'command' in engine && engine.command.includes('--aclfile') ? null : new OwnUser();
      return new ProcessBackend({ ...options, version: await machine.release() }, machine, user, observer);
    } catch (error) {
      await machine.end();
      throw error instanceof RedisTestClusterError ? error : startError(error as Error);
    }
  });
}

function startError(cause: Error): RedisTestClusterError {
  return new RedisTestClusterError('START_FAILED', cause.message, { cause });
}

/** Where clients find a node, and where its server listens. */
interface Site {
  readonly ports: NodePorts;
  readonly inner: InnerPorts;
}

class ProcessBackend implements Backend {
  readonly kind: BackendKind;
  readonly capabilities: ReadonlySet<Capability>;
  readonly permissions = null;
  readonly captureBaseline = captureServers;
  readonly #options: BackendOptions;
  readonly #machine: Machine;
  readonly version: RedisVersion;
  readonly pump = new RealTimePump(new VirtualClock(Math.floor(realNowMs())), 'manual');
  readonly network = new Network(this.pump.clock);
  readonly random: Random;
  readonly identity: Identity | null;
  readonly #tls: TlsSettings | null;
  readonly #proxy: BusProxy;
  readonly #observer: NodeObserver;
  readonly #ports: NodePorts[] = [];
  readonly #processes = new Set<ServerProcess>();
  readonly #time = new ServerTime(this.pump, this.#processes);
  readonly #user: OwnUser | null;
  #folders = 0;
  #stopLooking: (() => void) | null = null;

  constructor(options: BackendOptions, machine: Machine, user: OwnUser | null, observer: NodeObserver) {
    this.#user = user;
    this.kind = machine.reachesUs ? 'process' : 'container';
    // Windows has no SIGSTOP.
    const canPause = this.kind === 'container' || process.platform !== 'win32';
    this.capabilities = new Set(CAPABILITIES[this.kind].filter((name) => canPause || name !== 'pause-nodes'));
    this.#observer = observer;
    this.#options = options;
    this.#machine = machine;
    this.version = options.version;
    this.random = new Random(options.seed);
    this.identity = identityFor(options);
    this.#tls = tlsFor(options, this.identity);
    this.#proxy = new BusProxy(this.pump, this.#tls, (process) =>
      process instanceof ServerProcess && process.isRunning ? process.runner.bus : null,
    );
    this.pump.flowWithRealTime();
  }

  async createNodes(
    count: number,
    plan: (addresses: readonly NodeAddress[]) => readonly NodePlan[],
  ): Promise<Instance[]> {
    const sites: Site[] = [];
    while (sites.length < count) sites.push(await whileAwake(() => this.#openSite(this.#ports.length)));
    const plans = plan(sites.map((site) => this.#announcedOf(site)));
    return sites.map((site, index) => this.#createProcess(site, plans[index] ?? {}));
  }

  createTime(underWay: () => UnderWay | null): BackendTime {
    const time = this.#time;
    time.underWay = underWay;
    this.#stopLooking = time.lookEvery(LOOK_MS);
    return time;
  }

  close(): Promise<void> {
    this.#stopLooking?.();
    for (const process of this.#processes) {
      process.forgetData();
      process.kill();
    }
    this.pump.stop();
    return whileAwake(async () => {
      await Promise.allSettled([...this.#processes].map((process) => process.settled()));
      await this.#machine.end();
      await Promise.all(this.#ports.map((ports) => ports.giveBack()));
    });
  }

  async #openSite(index: number): Promise<Site> {
    const { host, port } = this.#options;
    const wanted = port === null ? null : port + index;
    const bus = this.#options.topology === 'cluster' ? this.#proxy : null;
    const ports = await NodePorts.open(this.pump, bus, host, wanted, this.#tls);
    this.#ports.push(ports);
    return { ports, inner: await this.#machine.takePorts(host) };
  }

  /** Where the other servers are told that it is. */
  #announcedOf({ ports, inner }: Site): NodeAddress {
    const { port, busPort } = this.#machine.reachesUs ? ports : inner;
    return { ip: this.#machine.hostOf?.() ?? ports.host, port, busPort };
  }

  #newDisk(nodesConf: string): ServerDisk {
    const path = join(this.#machine.directory, String(++this.#folders));
    mkdirSync(path);
    const disk = new ServerDisk(path);
    for (const [file, content] of Object.entries(this.#options.files)) disk.save(file, content);
    disk.save('nodes.conf', nodesConf);
    if (this.identity !== null)
      for (const part of ['cert', 'key'] as const) disk.save(TLS_FILES[part], this.identity[part]);
    return disk;
  }

  #createProcess(site: Site, plan: NodePlan): ServerProcess {
    const disk = plan.disk instanceof ServerDisk ? plan.disk : this.#newDisk(plan.nodesConf?.() ?? '');
    const { ports, inner } = site;
    const { host, busPort } = ports;
    const machine = this.#machine;
    const config = withNodeTimeout({ ...plan.config, ...this.#options.config });
    const placeAt = (innerPort: number): Place => ({
      host: machine.hostOf?.() ?? host,
      port: innerPort,
      tls: this.#tls?.client ?? null,
    });
    const peerSource = machine.reachesUs ? peerSourceOf(host) : null;
    const process: ServerProcess = new ServerProcess(
      this.network,
      this.random,
      {
        runner: machine.runnerOf({
          disk,
          place: placeAt(inner.port),
          bus: placeAt(inner.busPort),
          configuration: () =>
            configurationOf({
              master: plan.replicaOf?.() ?? null,
              announced: this.#announcedOf(site),
              // Who was never met does not know where he is.
              tellsIp: this.#options.formed,
              inner,
              bind: machine.bindOf(host),
              directory: machine.directoryOf(disk),
              topology: this.#options.topology,
              users: this.#user?.declareOn(disk, directive(config, 'aclfile')) ?? '',
              peerSource,
              identity: this.identity,
              config,
            }),
        }),
        version: this.version,
        ports,
        disk,
        topology: this.#options.topology,
        announced: this.#announcedOf(site),
        pump: this.pump,
        config,
        time: this.#time,
        login: this.#user?.login ?? [toByteString(directive(config, 'requirepass'))],
        ownUser: this.#user?.name,
        peerSource,
        nameOfPeer: (wanted) =>
          [...this.#processes].find(({ addressForNodes }) => addressForNodes.port === wanted)?.name ??
          'outside',
        ...(machine.reachesUs ? {} : { placeOf: (id: string) => this.#placeOf(id) }),
      },
      this.#observer,
    );
    this.#processes.add(process);
    this.#proxy.attach(host, busPort, process);
    return process;
  }

  /** Servers that do not reach us announce where they are themselves; clients go through our proxies all the same. */
  #placeOf(id: string): ToldAddress | null {
    for (const process of this.#processes) {
      const { host, port } = process.ports;
      const own = process.isRunning ? process.node.cluster?.state.myself.id : process.lastIdentity?.id;
      if (own === id) return { host, port };
    }
    return null;
  }
}

/** Servers connect to each other from there, where a system has more than one address of its own. */
function peerSourceOf(host: string): string | null {
  return process.platform === 'linux' && host === '127.0.0.1' ? '127.0.0.99' : null;
}

function withNodeTimeout(
  config: Readonly<Record<string, ConfigValue>>,
): Readonly<Record<string, ConfigValue>> {
  const isGiven = directive(config, 'cluster-node-timeout') !== '';
  return isGiven ? config : { ...config, 'cluster-node-timeout': NODE_TIMEOUT_MS };
}

/** What the backends of real servers share: a clock that follows real time, polling, and the ports of the relays. */

import type { Abilities, TopologyKind } from '../../../api/capabilities.js';
import { realNowMs } from '../../../runtime/natives.js';
import type { Identity } from '../../../server/io/certificate.js';
import { type BusPorts, NodePorts } from '../../../server/io/node-ports.js';
import { RealTimePump } from '../../../server/io/real-time-pump.js';
import type { TlsSettings } from '../../../server/io/tls-settings.js';
import type { RedisVersion } from '../../../server/releases/releases.js';
import { Random } from '../../../server/time/random.js';
import { VirtualClock } from '../../../server/time/virtual-clock.js';
import { Network } from '../../../server/virtual-network/network.js';
import type { BackendOptions, NodeObserver } from '../backend.js';
import { identityFor, tlsFor } from '../tls.js';
import type { ServerProcess } from './server-process.js';
import { ServerTime } from './server-time.js';

export abstract class ServerBackend<Server extends ServerProcess> implements Abilities {
  abstract readonly kind: Abilities['kind'];
  abstract readonly capabilities: Abilities['capabilities'];
  abstract readonly permissions: Abilities['permissions'];
  readonly version: RedisVersion;
  readonly topology: TopologyKind;
  readonly observer: NodeObserver;
  readonly pump = new RealTimePump(new VirtualClock(Math.floor(realNowMs())), 'manual');
  readonly network = new Network(this.pump.clock);
  readonly random: Random;
  readonly identity: Identity | null;
  readonly tls: TlsSettings | null;
  /** The servers that are polled and waited for. */
  readonly servers = new Set<Server>();
  readonly time: ServerTime = new ServerTime(this);
  protected readonly ports: NodePorts[] = [];
  readonly #host: string;

  constructor(options: Omit<BackendOptions, 'port' | 'files' | 'formed'>, observer: NodeObserver) {
    this.version = options.version;
    this.topology = options.topology;
    this.observer = observer;
    this.random = new Random(options.seed);
    this.identity = identityFor(options);
    this.tls = tlsFor(options, this.identity);
    this.#host = options.host;
    this.pump.flowWithRealTime();
  }

  createTime(underWay: ServerTime['underWay']): ServerTime {
    this.time.underWay = underWay;
    return this.time;
  }

  /**
   * Opens the ports of the proxy in front of one real server.
   * @param port the client port; null for a free one.
   */
  protected async openPorts(bus: BusPorts | null, port: number | null): Promise<NodePorts> {
    const ports = await NodePorts.open(this.pump, bus, this.#host, port, this.tls);
    this.ports.push(ports);
    return ports;
  }
}

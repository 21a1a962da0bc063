/** The shared state of a Sentinel, with its events and its configuration file. */
import type { Node } from '../node/node.js';
import type { LogLevel, NodeHost } from '../node/node-host.js';

import { since } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import type { Random } from '../time/random.js';
import { InstanceAddress } from './address.js';
import { addressText, type ClientAddressMapper, instanceNameForClient } from './client-view.js';
import { type MonitoredInstance, MonitoredPrimary, PeerSentinel } from './instances.js';
import { stateAsDirectives } from './saved-lines.js';
import { DEFAULT_PERIODS, SentinelSettings } from './settings.js';
import { TickSchedule } from './ticks.js';

/** These releases have SENTINEL FAILOVER ... COORDINATED, and watch the FAILOVER command of data nodes. */
export const hasCoordinatedFailover = since({ valkey: '9.0' });

export class SentinelState {
  readonly node: Node;
  readonly host: NodeHost;
  readonly ticks: TickSchedule;
  readonly settings = new SentinelSettings();
  readonly periods = { ...DEFAULT_PERIODS };
  readonly primaries = new Map<ByteString, MonitoredPrimary>();
  myId = '';
  currentEpoch = 0;
  tickAtMs = 0;
  /** When TILT mode was entered; 0 outside of it. */
  tiltAtMs = 0;
  tiltCount = 0;
  /** SENTINEL SIMULATE-FAILURE */
  crashesAfterElection = false;
  crashesAfterPromotion = false;

  constructor(node: Node, host: NodeHost) {
    this.node = node;
    this.host = host;
    this.ticks = new TickSchedule(host.clock);
  }

  get nowMs(): number {
    return this.host.clock.nowMs();
  }

  get random(): Random {
    return this.host.timing ?? this.host.random;
  }

  get isTilted(): boolean {
    return this.tiltAtMs !== 0;
  }

  /** All monitored primaries, with their replicas and other Sentinels. */
  get instances(): MonitoredInstance[] {
    return [...this.primaries.values()].flatMap(({ instances }) => instances);
  }

  /** The CLIENT SETNAME of this Sentinel's connections. */
  clientName(purpose: 'cmd' | 'pubsub'): string {
    return `sentinel-${this.myId.slice(0, 8)}-${purpose}`;
  }

  addressOf(host: string, port: number): InstanceAddress {
    return new InstanceAddress(this, host, port);
  }

  readonly clientView: ClientAddressMapper = (address) =>
    this.host.advertisedAddresses?.(`${address.host}:${address.port}`) ?? address;

  /** Starts monitoring a primary. @returns it, or the error that prevents this. */
  monitor(name: ByteString, address: InstanceAddress, quorum: number): MonitoredPrimary | string {
    if (quorum <= 0) return 'Quorum must be 1 or greater.';
    if (address.problem !== null) return address.problem;
    if (this.primaries.has(name)) return 'Duplicate master name.';
    const primary = new MonitoredPrimary(name, address, quorum, this.periods, this.nowMs);
    this.primaries.set(name, primary);
    return primary;
  }

  addSentinel(primary: MonitoredPrimary, id: string, address: InstanceAddress): PeerSentinel {
    const peer = new PeerSentinel(primary, id, address, this.nowMs);
    const [known] = this.peersWithId(id);
    if (known !== undefined) {
      peer.link = known.link;
      peer.link.users++;
    }
    primary.sentinels.set(id, peer);
    return peer;
  }

  /** The entries for another Sentinel, one for each primary that lists it. */
  peersWithId(id: string): PeerSentinel[] {
    return [...this.primaries.values()].flatMap(({ sentinels }) => sentinels.get(id) ?? []);
  }

  /** Adopts an epoch if it is newer. */
  observeEpoch(epoch: number): void {
    if (epoch <= this.currentEpoch) return;
    this.currentEpoch = epoch;
    this.save();
    this.publish('warning', '+new-epoch', String(epoch));
  }

  /**
   * Logs an event and publishes it on the channel of its name.
   * @param describe the text. A function writes it for the log and for clients, who may be shown other addresses.
   */
  publish(
    level: LogLevel,
    event: string,
    describe: ByteString | ((view: ClientAddressMapper) => ByteString),
  ): void {
    const textFor = typeof describe === 'string' ? () => describe : describe;
    const text = textFor((address) => address);
    this.node.log(level, `${event} ${text}`);
    this.node.pubSub.publish(event, textFor(this.clientView), false);
    this.host.emit({ kind: 'sentinel', event, text });
  }

  /** Publishes an event about an instance. */
  report(level: LogLevel, event: string, instance: MonitoredInstance, details = ''): void {
    const { kind, address, primary } = instance;
    this.publish(level, event, (view) => {
      const owner = kind === 'master' ? '' : ` @ ${primary.name} ${addressText(view, primary.address)}`;
      return `${kind} ${instanceNameForClient(view, instance)} ${addressText(view, address)}${owner}${details && ` ${details}`}`;
    });
  }

  /** Rewrites the configuration file, so that epochs and votes survive a restart. @returns false if that failed. */
  save(): boolean {
    const { configFile, config, acl } = this.node;
    try {
      const users = acl.users.map((user) => acl.describe(user));
      configFile?.write(config.rewrite(configFile.read(), users, false, stateAsDirectives(this)));
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      this.node.log(
        'warning',
        `WARNING: Sentinel was not able to save the new configuration on disk!!!: ${reason}`,
      );
      return false;
    }
    this.node.log('notice', 'Sentinel new configuration saved on disk');
    return true;
  }

  simulateCrash(): void {
    this.node.log('warning', 'Sentinel CRASH because of SENTINEL simulate-failure');
    this.node.exit('', 99);
  }
}

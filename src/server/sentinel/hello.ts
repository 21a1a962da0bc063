/** Hello messages, by which Sentinels discover each other and spread the newest configuration. */
import { HELLO_CHANNEL } from '../replication/primary-side.js';
import type { ByteString } from '../resp/byte-string.js';
import type { InstanceAddress } from './address.js';
import type { MonitoredInstance, MonitoredPrimary, PeerSentinel } from './instances.js';
import { switchPrimary } from './reconfiguration.js';
import { leadingInteger } from './settings.js';
import type { SentinelState } from './state.js';

export function sendHello(state: SentinelState, instance: MonitoredInstance): void {
  const hello = helloFor(state, instance);
  if (hello === null) return;
  instance.send([['PUBLISH', HELLO_CHANNEL, hello]], ({ type }) => {
    if (type !== '-') instance.helloSentAtMs = state.nowMs;
  });
}

/** The hello message to send to an instance; null while the Sentinel does not know its own IP address. */
export function helloFor(state: SentinelState, instance: MonitoredInstance): ByteString | null {
  const { settings, node } = state;
  const { values } = node.config;
  const ip = settings.announceIp || instance.link.commands?.localIp;
  if (!ip) return null;
  const port = settings.announcePort || (values['tls-replication'] && values['tls-port']) || values.port;
  const { name, currentAddress, configEpoch } = instance.primary;
  return `${ip},${port},${state.myId},${state.currentEpoch},${name},${currentAddress.host},${currentAddress.port},${configEpoch}`;
}

/** Processes a hello. Malformed ones, and those about primaries that are not monitored, are ignored. */
export function receiveHello(state: SentinelState, hello: ByteString): void {
  const fields = hello.split(',', 9);
  const [host = '', port, id = '', epoch, name = '', primaryHost = '', primaryPort, configEpoch] = fields;
  const primary = state.primaries.get(name);
  if (fields.length !== 8 || primary === undefined) return;
  const known = primary.sentinels.get(id);
  const sender = state.addressOf(host, leadingInteger(port));
  // The port must match exactly: two ports of a made-up IP can count as equal, but a peer is dialed at the one
  // it announces.
  const isKnown =
    sender.problem === null && known?.address.port === sender.port && known.address.equals(sender);
  const peer = isKnown ? known : discover(state, primary, id, sender);
  state.observeEpoch(leadingInteger(epoch));
  if (peer === null) return;
  peer.helloAtMs = state.nowMs;
  if (leadingInteger(configEpoch) <= primary.configEpoch) return;
  primary.configEpoch = leadingInteger(configEpoch);
  const address = state.addressOf(primaryHost, leadingInteger(primaryPort));
  if (address.problem !== null || primary.address.equals(address)) return;
  state.report('warning', '+config-update-from', peer);
  switchPrimary(state, primary, address);
}

/**
 * Adds a new or moved Sentinel. A moved one loses its old entry even if its new address is unusable, such as a
 * hostname without resolve-hostnames.
 */
function discover(
  state: SentinelState,
  primary: MonitoredPrimary,
  id: string,
  address: InstanceAddress,
): PeerSentinel | null {
  const hasMoved = primary.removeSentinel(id);
  if (hasMoved)
    state.report(
      'notice',
      '+sentinel-address-switch',
      primary,
      `ip ${address.hostname} port ${address.port} for ${id}`,
    );
  if (address.problem !== null) return null;
  if (!hasMoved) forgetSentinelAt(state, primary, address);
  const peer = state.addSentinel(primary, id, address);
  if (hasMoved) {
    const others = state.peersWithId(id).filter((other) => other !== peer);
    peer.link.close();
    for (const other of others) other.address = address;
    if (others.length > 0)
      state.report(
        'notice',
        '+sentinel-address-update',
        peer,
        `${others.length} additional matching instances`,
      );
  } else {
    state.report('notice', '+sentinel', peer);
  }
  state.save();
  return peer;
}

/** Removes the Sentinel known at this address, because one with a new ID has taken it over. */
function forgetSentinelAt(state: SentinelState, primary: MonitoredPrimary, address: InstanceAddress): void {
  const replaced = [...primary.sentinels.values()].find((peer) => peer.address.equals(address));
  if (replaced === undefined) return;
  state.report('notice', '+sentinel-invalid-addr', replaced);
  for (const each of state.primaries.values()) each.removeSentinel(replaced.name);
}

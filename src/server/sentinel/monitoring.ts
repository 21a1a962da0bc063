/** Connects to an instance, sends it the periodic commands, and decides whether it is subjectively down. */

import { HELLO_CHANNEL } from '../replication/primary-side.js';
import type { ByteString } from '../resp/byte-string.js';
import type { ReplyItem } from '../resp/reply-decoder.js';
import { receiveHello, sendHello } from './hello.js';
import { receiveInfo } from './info.js';
import type { DataNode, MonitoredInstance } from './instances.js';
import { InstanceConnection } from './link.js';
import type { SentinelState } from './state.js';

const MAX_PENDING_COMMANDS = 100;
/** The INFO period for a replica whose link is down, or whose primary is objectively down or failing over. */
const FAST_INFO_PERIOD_MS = 1000;
const VALID_PING_REPLY = /^(?:PONG|LOADING|MASTERDOWN)/;

export function reconnect(state: SentinelState, instance: MonitoredInstance, nowMs: number): void {
  const { link, address } = instance;
  if (!link.isDisconnected || address.port === 0) return;
  if (nowMs < state.ticks.dueMs(link.reconnectedAtMs, state.periods['ping-period'])) return;
  link.reconnectedAtMs = nowMs;
  if (link.commands?.isOpen !== true && state.settings.resolveHostnames) address.resolve();
  if (address.target === '') return;
  if (link.commands?.isOpen !== true) {
    link.commands = new InstanceConnection(state.host, address);
    instance.send(greeting(state, instance, 'cmd'));
    sendPing(state, instance);
  }
  if (link.needsHellos && link.hellos?.isOpen !== true) {
    const onMessage = ({ type, items }: ReplyItem): void => {
      // SUBSCRIBE was refused, as with a wrong password: the instance counts as disconnected.
      if (type === '-') link.hellos?.close();
      link.refusal = link.hellos?.refusal ?? null;
      link.helloActivityAtMs = state.nowMs;
      const hello = items?.length === 3 && items[0]?.text === 'message' ? items[2]?.text : null;
      if (hello != null && !hello.includes(state.myId)) receiveHello(state, hello);
    };
    link.hellos = new InstanceConnection(state.host, address, onMessage);
    const commands = [...greeting(state, instance, 'pubsub'), ['SUBSCRIBE', HELLO_CHANNEL]];
    link.hellos.send(
      commands.map((argv) => instance.renamed(argv)),
      onMessage,
    );
  }
}

function greeting(
  state: SentinelState,
  instance: MonitoredInstance,
  purpose: 'cmd' | 'pubsub',
): ByteString[][] {
  const setName = ['CLIENT', 'SETNAME', state.clientName(purpose)];
  const [user, password] = credentialsFor(state, instance);
  if (password === '') return [setName];
  return [user === '' ? ['AUTH', password] : ['AUTH', user, password], setName];
}

function credentialsFor(
  { settings, node }: SentinelState,
  { kind, primary }: MonitoredInstance,
): [ByteString, ByteString] {
  if (kind !== 'sentinel') return [primary.authUser, primary.authPassword];
  return settings.password === '' ? ['', node.config.values.requirepass] : [settings.user, settings.password];
}

export function sendPeriodicCommands(state: SentinelState, instance: MonitoredInstance, nowMs: number): void {
  const { link } = instance;
  const { periods, ticks } = state;
  if (link.isDisconnected || link.pendingCommands >= MAX_PENDING_COMMANDS * link.users) return;
  if (instance.kind !== 'sentinel' && nowMs >= ticks.dueMs(instance.infoAtMs, infoPeriodOf(state, instance)))
    instance.send([['INFO']], ({ type, text }) => {
      if (type === '$' && text !== null) receiveInfo(state, instance, text);
    });
  const pingPeriodMs = pingPeriodOf(state, instance);
  const mayPingAgain = link.pongAtMs >= link.pingAtMs || nowMs - link.pingAtMs > pingPeriodMs / 2;
  if (mayPingAgain && nowMs >= ticks.dueMs(link.pongAtMs, pingPeriodMs)) sendPing(state, instance);
  if (nowMs >= ticks.dueMs(instance.helloSentAtMs, periods['publish-period']) && !isHandingOver(instance))
    sendHello(state, instance);
}

export function infoPeriodOf({ periods }: SentinelState, node: DataNode): number {
  const { isOdown, failover } = node.primary;
  const isUrgent = node.kind === 'slave' && (isOdown || failover !== null || node.masterLinkDownMs !== 0);
  return isUrgent ? FAST_INFO_PERIOD_MS : periods['info-period'];
}

export function pingPeriodOf({ periods }: SentinelState, { primary }: MonitoredInstance): number {
  return Math.min(primary.downAfterMs, periods['ping-period']);
}

export function isAnswering({ link }: MonitoredInstance): boolean {
  return !link.isDisconnected && link.unansweredPingAtMs === 0;
}

/**
 * Whether a node is handing over its role with FAILOVER. Its writes are paused, so a PUBLISH would block the
 * connection.
 */
function isHandingOver(instance: MonitoredInstance): boolean {
  if (instance.kind === 'sentinel') return false;
  if (instance.isInOwnFailover === true) return true;
  return (
    instance.kind === 'master' &&
    instance.failover?.mode === 'coordinated' &&
    instance.currentAddress === instance.address
  );
}

function sendPing(state: SentinelState, instance: MonitoredInstance): void {
  if (!instance.send([['PING']], (reply) => receivePong(state, instance, reply))) return;
  instance.link.pingAtMs = state.nowMs;
  instance.link.unansweredPingAtMs ||= state.nowMs;
}

function receivePong({ nowMs }: SentinelState, instance: MonitoredInstance, { type, text }: ReplyItem): void {
  const { link } = instance;
  const status = type === '+' || type === '-' ? (text ?? '') : '';
  link.pongAtMs = nowMs;
  if (VALID_PING_REPLY.test(status)) {
    link.availableAtMs = nowMs;
    link.unansweredPingAtMs = 0;
    if (instance.kind === 'master' && status.startsWith('PONG')) instance.rebootAtMs = 0;
  } else if (status.startsWith('BUSY') && instance.isSdown && !instance.sentScriptKill) {
    instance.send([['SCRIPT', 'KILL']]);
    instance.sentScriptKill = true;
  }
}

export function checkSubjectivelyDown(
  state: SentinelState,
  instance: MonitoredInstance,
  nowMs: number,
): void {
  const isDown = nowMs >= subjectivelyDownAtMs(state, instance);
  closeSilentConnections(state, instance, nowMs);
  if (isDown === instance.isSdown) return;
  instance.isSdown = isDown;
  if (isDown) instance.sdownAtMs = nowMs;
  else instance.sentScriptKill = false;
  state.report('warning', isDown ? '+sdown' : '-sdown', instance);
}

/** When the instance becomes subjectively down, unless its replies change; possibly infinite. */
export function subjectivelyDownAtMs({ periods }: SentinelState, instance: MonitoredInstance): number {
  const { link, primary } = instance;
  const silentSinceMs =
    link.unansweredPingAtMs || (link.isDisconnected ? link.availableAtMs : Number.POSITIVE_INFINITY);
  let upUntilMs = silentSinceMs + primary.downAfterMs;
  if (instance === primary && primary.rebootAtMs !== 0)
    upUntilMs = Math.min(upUntilMs, primary.rebootAtMs + primary.rebootDownAfterMs);
  if (instance === primary && primary.reportedRole === 'slave')
    upUntilMs = Math.min(
      upUntilMs,
      primary.reportedRoleAtMs + primary.downAfterMs + 2 * periods['info-period'],
    );
  return upUntilMs + 1;
}

/**
 * Closes silent connections so that new ones are tried, because the fault may be theirs and not the
 * instance's.
 */
function closeSilentConnections(
  { periods }: SentinelState,
  { link, primary }: MonitoredInstance,
  nowMs: number,
): void {
  const { commands, hellos, unansweredPingAtMs } = link;
  const openedBeforeMs = nowMs - periods['min-link-reconnect-period'];
  const isSilent =
    unansweredPingAtMs !== 0 && nowMs - Math.max(unansweredPingAtMs, link.pongAtMs) > primary.downAfterMs / 2;
  if (commands !== null && commands.openedAtMs < openedBeforeMs && isSilent) commands.close();
  if (
    hellos !== null &&
    hellos.openedAtMs < openedBeforeMs &&
    nowMs - link.helloActivityAtMs > 3 * periods['publish-period']
  )
    hellos.close();
}

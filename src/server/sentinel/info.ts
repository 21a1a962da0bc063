/** Reads the INFO of a data node: discovers replicas, follows a failover's progress, and corrects wrong roles. */
import type { ByteString } from '../resp/byte-string.js';
import { resolveHost } from './address.js';
import { onPromoted } from './failover.js';
import type { DataNode, MonitoredPrimary, MonitoredReplica } from './instances.js';
import { sendReplicaOf } from './reconfiguration.js';
import { leadingInteger } from './settings.js';
import { hasCoordinatedFailover, type SentinelState } from './state.js';

const FIELDS = /\n(run_id|role|master_\w+|slave_\w+|replica_announced):([^\r]*)/g;
const REPLICAS = /\nslave\d+:ip=([^,\r]*),port=(\d+)/g;

type Fields = ReadonlyMap<string | undefined, string | undefined>;

export function receiveInfo(state: SentinelState, node: DataNode, info: ByteString): void {
  const { nowMs } = state;
  const fields: Fields = new Map(Array.from(info.matchAll(FIELDS), ([, name, value]) => [name, value]));
  const reported = fields.get('role');
  const role = reported === 'master' || reported === 'slave' ? reported : null;
  node.info = info;
  node.infoAtMs = nowMs;
  readRunId(state, node, fields.get('run_id'));
  if (node.kind === 'master') discoverReplicas(state, node, info);
  else readReplication(node, fields, nowMs);
  const ownFailover = fields.get('master_failover_state');
  if (
    ownFailover !== undefined &&
    hasCoordinatedFailover(state.node.version) &&
    node.isInOwnFailover !== (ownFailover !== 'no-failover')
  ) {
    node.isInOwnFailover = ownFailover !== 'no-failover';
    node.ownFailoverChangedAtMs = nowMs;
  }
  if (role !== node.reportedRole) {
    node.reportedRole = role;
    node.reportedRoleAtMs = nowMs;
    if (node.kind === 'slave' && role === 'slave') node.masterChangedAtMs = nowMs;
    state.report(
      'verbose',
      role === node.kind ? '+role-change' : '-role-change',
      node,
      `new reported role is ${role ?? 'slave'}`,
    );
  }
  if (state.isTilted || node.kind === 'master') return;
  if (role === 'master') onReportsPrimary(state, node);
  else if (role === 'slave') onReportsReplica(state, node);
}

function readRunId(state: SentinelState, node: DataNode, runId: string | undefined): void {
  if (runId === undefined) return;
  if (node.runId !== null && node.runId !== runId) {
    state.report('notice', '+reboot', node);
    if (node.kind === 'master' && node.rebootDownAfterMs !== 0) node.rebootAtMs = state.nowMs;
  }
  node.runId = runId;
}

function discoverReplicas(state: SentinelState, primary: MonitoredPrimary, info: ByteString): void {
  for (const [, host = '', port] of info.matchAll(REPLICAS)) {
    const address = state.addressOf(host, leadingInteger(port));
    const replica = address.problem === null ? primary.addReplica(address, state.nowMs) : null;
    if (replica === null) continue;
    state.report('notice', '+slave', replica);
    state.save();
  }
}

function readReplication(replica: MonitoredReplica, fields: Fields, nowMs: number): void {
  replica.masterLinkDownMs = leadingInteger(fields.get('master_link_down_since_seconds')) * 1000;
  if (fields.get('role') !== 'slave') return;
  const host = fields.get('master_host') ?? null;
  const port = leadingInteger(fields.get('master_port'));
  if (host !== replica.masterHost || port !== replica.masterPort) replica.masterChangedAtMs = nowMs;
  replica.masterHost = host;
  replica.masterPort = port;
  replica.isMasterLinkUp = fields.get('master_link_status') === 'up';
  replica.priority = leadingInteger(fields.get('slave_priority') ?? '100');
  replica.offset = leadingInteger(fields.get('slave_repl_offset'));
  replica.isAnnounced = fields.get('replica_announced') !== '0';
}

function onReportsPrimary(state: SentinelState, replica: MonitoredReplica): void {
  if (!replica.isPromoted) {
    // Another Sentinel may have promoted this replica, so wait for its hello before undoing that.
    correct(
      state,
      replica,
      '+convert-to-slave',
      replica.reportedRoleAtMs,
      4 * state.periods['publish-period'],
    );
  } else if (replica.primary.failover?.state === 'wait_promotion') {
    onPromoted(state, replica, replica.primary.failover);
  }
}

function onReportsReplica(state: SentinelState, replica: MonitoredReplica): void {
  const { address, failover, failoverTimeoutMs } = replica.primary;
  // Redis resolves this name for the comparisons below, which blocks it if DNS hangs.
  resolveHost(state, replica.masterHost ?? '');
  if (replica.isInOwnFailover === true)
    correct(state, replica, '+fix-slave-config', replica.ownFailoverChangedAtMs, failoverTimeoutMs);
  if (!replica.replicates(address))
    correct(state, replica, '+fix-slave-config', replica.masterChangedAtMs, failoverTimeoutMs);
  if (
    replica.reconfiguration === 'sent' &&
    failover?.promoted &&
    replica.replicates(failover.promoted.address)
  ) {
    replica.reconfiguration = 'inprog';
    state.report('notice', '+slave-reconf-inprog', replica);
  }
  if (replica.reconfiguration === 'inprog' && replica.isMasterLinkUp) {
    replica.reconfiguration = 'done';
    state.report('notice', '+slave-reconf-done', replica);
  }
}

/** Whether a later INFO with the same contents may make the Sentinel reconfigure the node. */
export function mayNeedReconfiguration(node: DataNode): boolean {
  if (node.kind === 'master' || node.primary.isSdown) return false;
  return (
    node.reportedRole !== 'slave' || node.isInOwnFailover === true || !node.replicates(node.primary.address)
  );
}

/**
 * Points a node at the primary, if the primary looks healthy and `waitMs` has passed both since the node became
 * misconfigured and since it last went down.
 */
function correct(
  state: SentinelState,
  replica: MonitoredReplica,
  event: string,
  wrongSinceMs: number,
  waitMs: number,
): void {
  const { primary } = replica;
  const { nowMs, periods } = state;
  if (primary.reportedRole !== 'master' || primary.isSdown || primary.isOdown) return;
  if (nowMs - primary.infoAtMs >= 2 * periods['info-period']) return;
  // Real INFO replies are slightly more than one period apart, so a wait of exactly whole periods counts as over.
  const wrongMs = nowMs - Math.max(wrongSinceMs, replica.sdownAtMs);
  if (wrongMs < waitMs || (wrongMs === waitMs && waitMs % periods['info-period'] !== 0)) return;
  if (sendReplicaOf(replica, primary.address)) state.report('notice', event, replica);
}

/** An instance as SENTINEL MASTER, REPLICAS and SENTINELS describe it. */
import { MapReply } from '../../resp/reply.js';
import { instanceNameForClient } from '../client-view.js';
import type { MonitoredInstance } from '../instances.js';
import type { SentinelState } from '../state.js';

/** The fields of a reply. Those that are undefined are omitted. */
type Fields = Record<string, string | number | undefined>;

export function describeInstance(state: SentinelState, instance: MonitoredInstance): MapReply {
  const { nowMs, clientView } = state;
  const { link } = instance;
  const address = clientView(instance.address);
  const primary = instance.kind === 'master' ? instance : null;
  const age = (atMs: number): number => (atMs === 0 ? 0 : nowMs - atMs);
  const fields: Fields = {
    name: instanceNameForClient(clientView, instance),
    ip: address.host,
    port: address.port,
    runid: instance.runId ?? '',
    flags: flagsOf(instance),
    'link-pending-commands': link.pendingCommands,
    'link-refcount': link.users,
    'failover-state': primary?.failover?.state,
    'last-ping-sent': age(link.unansweredPingAtMs),
    'last-ok-ping-reply': age(link.availableAtMs),
    'last-ping-reply': age(link.pongAtMs),
    's-down-time': instance.isSdown ? age(instance.sdownAtMs) : undefined,
    'o-down-time': primary?.isOdown ? age(primary.odownAtMs) : undefined,
    'down-after-milliseconds': instance.primary.downAfterMs,
    ...(instance.kind !== 'sentinel' && {
      'info-refresh': age(instance.infoAtMs),
      'role-reported': instance.reportedRole ?? 'slave',
      'role-reported-time': age(instance.reportedRoleAtMs),
    }),
    ...fieldsOfKind(state, instance),
  };
  return new MapReply(
    Object.entries(fields).flatMap(([name, value]) => (value === undefined ? [] : [name, String(value)])),
  );
}

function fieldsOfKind({ nowMs, clientView }: SentinelState, instance: MonitoredInstance): Fields {
  switch (instance.kind) {
    case 'master':
      return {
        'config-epoch': instance.configEpoch,
        'num-slaves': instance.replicas.size,
        'num-other-sentinels': instance.sentinels.size,
        quorum: instance.quorum,
        'failover-timeout': instance.failoverTimeoutMs,
        'parallel-syncs': instance.parallelSyncs,
      };
    case 'slave': {
      const master = clientView({ host: instance.masterHost ?? '?', port: instance.masterPort });
      return {
        'master-link-down-time': instance.masterLinkDownMs,
        'master-link-status': instance.isMasterLinkUp ? 'ok' : 'err',
        'master-host': master.host,
        'master-port': master.port,
        'slave-priority': instance.priority,
        'slave-repl-offset': instance.offset,
        'replica-announced': Number(instance.isAnnounced),
      };
    }
    case 'sentinel':
      return {
        'last-hello-message': nowMs - instance.helloAtMs,
        'voted-leader': instance.leader ?? '?',
        'voted-leader-epoch': instance.leaderEpoch,
      };
  }
}

function flagsOf(instance: MonitoredInstance): string {
  const primary = instance.kind === 'master' ? instance : null;
  const replica = instance.kind === 'slave' ? instance : null;
  return [
    instance.isSdown && 's_down',
    primary?.isOdown && 'o_down',
    instance.kind,
    instance.link.isDisconnected && 'disconnected',
    instance.kind === 'sentinel' && instance.saysPrimaryIsDown && 'master_down',
    primary?.failover && 'failover_in_progress',
    replica?.isPromoted && 'promoted',
    replica?.reconfiguration && `reconf_${replica.reconfiguration}`,
    primary?.failover?.mode === 'forced' && 'force_failover',
    primary?.failover?.mode === 'coordinated' && 'coordinated_failover',
    instance.sentScriptKill && 'script_kill_sent',
    primary?.rebootAtMs && 'master_reboot',
  ]
    .filter(Boolean)
    .join(',');
}

/**
 * Classifies the keys of a Compose file as applied, irrelevant or ignored.
 * https://docs.docker.com/reference/compose-file/services/
 */
import { describeValue, didYouMean } from '../../../base/arguments.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';

const words = (text: string): string[] => text.trim().split(/\s+/);

export const TOP_LEVEL_KEYS = words('version name include services networks volumes configs secrets models');

const APPLIED =
  words(`image build command entrypoint environment env_file working_dir volumes tmpfs configs secrets ports
  network_mode networks container_name hostname extends scale profiles`);
/** The service keys that are ignored silently: they concern the start order, or are invisible to clients. */
const UNNOTICED =
  words(`annotations attach depends_on develop expose healthcheck init label_file labels logging platform pull_policy
  pull_refresh_after stdin_open tty`);
const WITHOUT_EFFECT =
  words(`blkio_config cap_add cap_drop cgroup cgroup_parent cpu_count cpu_percent cpu_period cpu_quota
  cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset credential_spec deploy device_cgroup_rules devices dns dns_opt dns_search
  domainname external_links extra_hosts gpus group_add ipc isolation links log_driver log_opt mac_address mem_limit mem_reservation
  mem_swappiness memswap_limit models net oom_kill_disable oom_score_adj pid pids_limit post_start pre_start pre_stop privileged
  provider read_only restart runtime security_opt shm_size stop_grace_period stop_signal storage_opt sysctls ulimits
  use_api_socket user userns_mode uts volume_driver volumes_from`);

export const SERVICE_KEYS = [...APPLIED, ...UNNOTICED, ...WITHOUT_EFFECT];

/**
 * Throws UnsupportedContainer for a misspelled key. A key that resembles no known one is allowed, because it
 * may be from a newer Compose.
 */
export function assertSpelling(keys: readonly string[], known: readonly string[]): void {
  for (const key of keys.filter((one) => !known.includes(one) && !one.startsWith('x-'))) {
    const hint = didYouMean(key, known);
    if (hint !== '')
      throw new UnsupportedContainer(`Compose has no key ${describeValue(key)} (${hint.slice(2)})`);
  }
}

/** Whether a service key has no effect here, and must be reported as ignored. */
export function isIgnored(key: string): boolean {
  return !APPLIED.includes(key) && !UNNOTICED.includes(key) && !key.startsWith('x-');
}

/** The arguments of SENTINEL, for COMMAND DOCS; the notation is that of notation.ts. */
const BY_ADDRESS = 'ip port:int current-epoch:int runid';
const WITH_NAME = 'ckquorum failover get-master-addr-by-name master remove replicas sentinels slaves';

export const sentinelArguments: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    WITH_NAME.split(' ').flatMap((name) => [
      [`sentinel|${name}`, 'master-name'],
      [`sentinel|${name} valkey-8.0`, 'primary-name'],
    ]),
  ),
  'sentinel|config': 'action(SET>set(parameter value)* | GET>parameter*)',
  'sentinel|config 7.0': 'set_or_get(SET>set_param_value(parameter value)* | GET>parameter*)',
  'sentinel|debug': 'data(parameter value)?*',
  'sentinel|debug 7.0': 'parameter_value(parameter value)*',
  'sentinel|failover valkey-9.0': 'primary-name !COORDINATED?@valkey-9.0.0',
  'sentinel|get-primary-addr-by-name': 'primary-name',
  'sentinel|info-cache': 'nodename*',
  'sentinel|is-master-down-by-addr': BY_ADDRESS,
  'sentinel|is-primary-down-by-addr': BY_ADDRESS,
  'sentinel|monitor': 'name ip port:int quorum:int',
  'sentinel|primary': 'primary-name',
  'sentinel|reset': 'pattern:pattern',
  'sentinel|set': 'master-name data(option value)*',
  'sentinel|set 7.0': 'master-name option_value(option value)*',
  'sentinel|set valkey-8.0': 'primary-name data(option value)*',
  'sentinel|simulate-failure': 'mode(!CRASH-AFTER-ELECTION | !CRASH-AFTER-PROMOTION | !HELP)?*',
};

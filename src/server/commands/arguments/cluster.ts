/** The arguments of the cluster commands, for COMMAND DOCS; the notation is that of notation.ts. */
export const clusterArguments: Readonly<Record<string, string>> = {
  'cluster|addslots': 'slot:int*',
  'cluster|addslotsrange': 'range(start-slot:int end-slot:int)*',
  'cluster|addslotsrange 7.0': 'start-slot_end-slot(start-slot:int end-slot:int)*',
  'cluster|count-failure-reports': 'node-id',
  'cluster|countkeysinslot': 'slot:int',
  'cluster|delslots': 'slot:int*',
  'cluster|delslotsrange': 'range(start-slot:int end-slot:int)*',
  'cluster|delslotsrange 7.0': 'start-slot_end-slot(start-slot:int end-slot:int)*',
  'cluster|failover': 'options(!FORCE | !TAKEOVER)?',
  'cluster|forget': 'node-id',
  'cluster|getkeysinslot': 'slot:int count:int',
  'cluster|keyslot': 'key',
  'cluster|meet': 'ip port:int cluster-bus-port:int?@4.0.0',
  'cluster|meet 7.0': 'ip port:int cluster_bus_port:int?@4.0.0',
  'cluster|replicas': 'node-id',
  'cluster|replicate': 'node-id',
  'cluster|reset': 'reset-type(!HARD | !SOFT)?',
  'cluster|reset 7.0': 'hard_soft(!HARD | !SOFT)?',
  'cluster|set-config-epoch': 'config-epoch:int',
  'cluster|setslot':
    'slot:int subcommand(IMPORTING>importing/node-id | MIGRATING>migrating/node-id | NODE>node/node-id | !STABLE)',
  'cluster|setslot 7.0':
    'slot:int subcommand(IMPORTING>node-id | MIGRATING>node-id | NODE>node-id | !STABLE)',
  'cluster|slaves': 'node-id',
  clusterscan: 'cursor MATCH>match-pattern:pattern? COUNT>count:int? TYPE>type? SLOT>slot:int?',
  'cluster|flushslot': 'slot:int flush-type(!ASYNC | !SYNC)?',
  'cluster|migrateslots':
    'migration-group(slotsrange-token=SLOTSRANGE range(start-slot:int end-slot:int)* node-token=NODE node-id)*',
  'cluster|migration':
    'subcommand(IMPORT>import(start-slot:int end-slot:int)* | CANCEL>cancel(ID>task-id | !ALL) | STATUS>status(ID>task-id? | !ALL?))',
  'cluster|replicate valkey-9.0': 'args(node-id | no-one(!NO !ONE)@valkey-9.0.0)',
  'cluster|setslot valkey-8.0':
    'slot:int subcommand(IMPORTING>importing/node-id | MIGRATING>migrating/node-id | NODE>node/node-id | !STABLE) TIMEOUT>timeout:int?@valkey-8.0.0',
  'cluster|slot-stats':
    'filter(SLOTSRANGE>slotsrange(start-slot:int end-slot:int) | ORDERBY>orderby(metric LIMIT>limit:int? order(!ASC | !DESC)?))',
  'cluster|syncslots':
    'subcommand(SYNC>sync(task-id slot-range(start-slot:int end-slot:int)*) | RDBCHANNEL>task-id | !SNAPSHOT-EOF | !STREAM-EOF | ACK>ack(state offset:int) | FAIL>error | CONF>conf(option* value*))',
  'cluster|syncslots valkey-9.0': '',
};

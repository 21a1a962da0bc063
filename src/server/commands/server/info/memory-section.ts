/** INFO memory: estimates of what a real server with this data would use. */
import { humanBytes, type InfoField, type InfoFieldTable, type InfoSource } from './section.js';

/** The overhead of a key in the main hash table, without its name. */
const KEY_ENTRY_BYTES = 40;
/** The memory of the Lua interpreter before any script has run. */
const LUA_BYTES = 31_744;
const SYSTEM_BYTES = 16 * 1024 ** 3;

/** The figures of INFO memory, in bytes. */
interface MemoryUse extends InfoSource {
  readonly used: number;
  readonly peak: number;
  readonly overhead: number;
  readonly normalClients: number;
  readonly replicaClients: number;
  readonly lua: number;
  readonly scripts: number;
  readonly functionVm: number;
  readonly functions: number;
}

export function measureMemory({ node, nowMs }: InfoSource): MemoryUse {
  const { memory } = node;
  const used = memory.usedBytes;
  const { normal, replica } = memory.clientBytes;
  let overhead = memory.startupBytes + memory.replicationBytes + normal;
  for (const { tableBytes, size } of node.keyspace.databases) overhead += tableBytes + KEY_ENTRY_BYTES * size;
  return {
    node,
    nowMs,
    used,
    peak: memory.peakBytes,
    overhead: Math.min(used, overhead),
    normalClients: normal,
    replicaClients: replica,
    lua: node.scripting?.stateBytes ?? LUA_BYTES,
    scripts: node.scripting?.scriptBytes ?? 0,
    functionVm: node.functions?.stateBytes ?? 0,
    functions: node.functions?.libraryBytes ?? 0,
  };
}

export const memoryFields: InfoFieldTable<MemoryUse> = () => [
  ...withHuman('used_memory', ({ used }) => used),
  ...withHuman('used_memory_rss', ({ used }) => used),
  ...withHuman('used_memory_peak', ({ peak }) => peak),
  ['used_memory_peak_perc', ({ used, peak }) => percent(used, peak)],
  ['used_memory_overhead', ({ overhead }) => overhead],
  ['used_memory_startup', ({ node }) => node.memory.startupBytes],
  ['used_memory_dataset', ({ used, overhead }) => used - overhead],
  [
    'used_memory_dataset_perc',
    ({ node, used, overhead }) => percent(used - overhead, used - node.memory.startupBytes || 1),
  ],
  ['allocator_allocated', ({ used }) => used],
  ['allocator_active', ({ used }) => used],
  ['allocator_resident', ({ used }) => used],
  ['total_system_memory', SYSTEM_BYTES],
  ['total_system_memory_human', humanBytes(SYSTEM_BYTES)],
  ['used_memory_lua', ({ lua }) => lua],
  ['used_memory_vm_eval', ({ lua }) => lua],
  ['used_memory_lua_human', ({ lua }) => humanBytes(lua)],
  ['used_memory_scripts_eval', ({ scripts }) => scripts],
  ['number_of_cached_scripts', ({ node }) => node.scripting?.scriptCount ?? 0],
  ['number_of_functions', ({ node }) => node.functions?.functionCount ?? 0],
  ['number_of_libraries', ({ node }) => node.functions?.libraryCount ?? 0],
  ['used_memory_vm_functions', ({ functionVm }) => functionVm],
  ...withHuman('used_memory_vm_total', ({ lua, functionVm }) => lua + functionVm),
  ['used_memory_functions', ({ functions }) => functions],
  ...withHuman('used_memory_scripts', ({ functions, scripts }) => functions + scripts),
  ...withHuman('maxmemory', ({ node }) => node.config.values.maxmemory),
  ['maxmemory_policy', ({ node }) => node.config.values['maxmemory-policy']],
  ['allocator_frag_ratio', '1.00'],
  ['allocator_frag_bytes', 0],
  ['allocator_rss_ratio', '1.00'],
  ['allocator_rss_bytes', 0],
  ['rss_overhead_ratio', '1.00'],
  ['rss_overhead_bytes', 0],
  ['mem_fragmentation_ratio', '1.00'],
  ['mem_fragmentation_bytes', 0],
  ['mem_not_counted_for_evict', ({ node }) => node.memory.uncountedBytes],
  ['mem_replication_backlog', ({ node }) => node.replication.backlogBytes],
  ['mem_total_replication_buffers', ({ node }) => node.memory.replicationBytes],
  ['mem_clients_slaves', ({ replicaClients }) => replicaClients],
  ['mem_clients_normal', ({ normalClients }) => normalClients],
  ['mem_cluster_links', clusterLinkBytes],
  ['mem_aof_buffer', 0],
  ['mem_allocator', 'libc'],
  ['active_defrag_running', 0],
  ['lazyfree_pending_objects', 0],
  ['lazyfreed_objects', ({ node }) => node.stats.lazyFreed],
];

function withHuman(name: string, bytesOf: (use: MemoryUse) => number): InfoField<MemoryUse>[] {
  return [
    [name, bytesOf],
    [`${name}_human`, (use) => humanBytes(bytesOf(use))],
  ];
}

function percent(part: number, whole: number): string {
  return `${((part * 100) / whole).toFixed(2)}%`;
}

function clusterLinkBytes({ node }: InfoSource): number {
  let bytes = 0;
  for (const { unsentBytes } of node.cluster?.state.nodes.list ?? []) bytes += unsentBytes;
  return bytes;
}

/** INFO: the state of the node in sections of lines (genRedisInfoString in server.c). https://redis.io/docs/latest/commands/info/ */
import type { RedisVersion } from '../../releases/releases.js';
import { isSince, type Since, until } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { SYNTAX_ERROR } from '../../resp/errors/index.js';
import { type Reply, VerbatimReply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import type { RedisModule } from '../redis-module.js';
import { hotkeysSection } from './hotkeys.js';
import { commandStatsSection, errorStatsSection, latencyStatsSection } from './info/command-sections.js';
import {
  clusterInfoSection,
  clusterSection,
  keyspaceSection,
  replicationSection,
} from './info/dataset-sections.js';
import { keySizesSection } from './info/key-sizes-section.js';
import { measureMemory, memoryFields } from './info/memory-section.js';
import { persistenceFields } from './info/persistence-section.js';
import { scriptingEnginesSection, threadsSection, tlsSection } from './info/release-fields.js';
import { rendererOfLines, rendererOfTable, type SectionRenderer } from './info/render.js';
import type { InfoSection, InfoSource } from './info/section.js';
import { clientsFields, countClients, cpuFields, serverFields } from './info/server-section.js';
import { debugSection, statsFields } from './info/stats-section.js';

const modulesSection: InfoSection = ({ node }) =>
  node.commands.modules.map(
    ({ name, version, options }) =>
      [
        'module',
        `name=${name},ver=${version},api=1,filters=0,usedby=[],using=[],options=[${options}]`,
      ] as const,
  );

const itself = (source: InfoSource): InfoSource => source;

interface NamedSection {
  readonly name: string;
  readonly title: string;
  readonly text: SectionRenderer;
  /** Plain INFO and INFO DEFAULT leave the section out. */
  readonly onDemand?: true;
  /** The section exists since the given release, and is shown only when asked for by name. */
  readonly byNameOnly?: Since;
  readonly since?: Since;
}

/** In the order in which they are printed. */
const SECTIONS: readonly NamedSection[] = [
  { name: 'server', title: 'Server', text: rendererOfTable(serverFields, itself) },
  {
    name: 'tls',
    title: 'TLS',
    text: rendererOfLines(tlsSection),
    onDemand: true,
    since: { valkey: '9.1.0' },
  },
  { name: 'clients', title: 'Clients', text: rendererOfTable(clientsFields, countClients) },
  { name: 'memory', title: 'Memory', text: rendererOfTable(memoryFields, measureMemory) },
  { name: 'persistence', title: 'Persistence', text: rendererOfTable(persistenceFields, itself) },
  { name: 'threads', title: 'Threads', text: rendererOfLines(threadsSection), since: { redis: '8.0.0' } },
  { name: 'stats', title: 'Stats', text: rendererOfTable(statsFields, itself) },
  { name: 'replication', title: 'Replication', text: rendererOfLines(replicationSection) },
  { name: 'cpu', title: 'CPU', text: rendererOfTable(cpuFields, itself) },
  { name: 'hotkeys', title: 'Hotkeys', text: rendererOfLines(hotkeysSection), since: { redis: '8.6.0' } },
  { name: 'module_list', title: 'Modules', text: rendererOfLines(modulesSection) },
  { name: 'commandstats', title: 'Commandstats', text: rendererOfLines(commandStatsSection), onDemand: true },
  { name: 'errorstats', title: 'Errorstats', text: rendererOfLines(errorStatsSection) },
  {
    name: 'latencystats',
    title: 'Latencystats',
    text: rendererOfLines(latencyStatsSection),
    onDemand: true,
    since: '7.0',
  },
  { name: 'cluster', title: 'Cluster', text: rendererOfLines(clusterSection) },
  {
    name: 'cluster_info',
    title: 'Cluster Info',
    text: rendererOfLines(clusterInfoSection),
    onDemand: true,
    since: { valkey: '9.1.0' },
  },
  {
    name: 'scriptingengines',
    title: 'Scripting Engines',
    text: rendererOfLines(scriptingEnginesSection),
    onDemand: true,
    since: { valkey: '9.1.0' },
  },
  { name: 'keyspace', title: 'Keyspace', text: rendererOfLines(keyspaceSection) },
  { name: 'keysizes', title: 'Keysizes', text: rendererOfLines(keySizesSection), since: { redis: '8.0.0' } },
  { name: 'debug', title: 'Debug', text: rendererOfLines(debugSection), onDemand: true, byNameOnly: '7.2' },
];

export const info = {
  name: 'info',
  summary: 'State and statistics of the server.',
  since: '1.0.0',
  group: 'server',
  complexity: 'O(1)',
  arity: -1,
  flags: ['loading', 'stale', 'sentinel'],
  aclCategories: ['dangerous'],
  tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
  history: [['7.0.0', 'Accepts several sections.']],
  run: (context, argv) => describeNode(context, argv.slice(1)),
} as const satisfies Command;

const takesOneSection = until('7.0');
const defaultSections = new Map<RedisVersion, readonly NamedSection[]>();

function describeNode(context: CommandContext, asked: readonly ByteString[]): Reply {
  const { version } = context.node;
  if (asked.length > 1 && takesOneSection(version)) return SYNTAX_ERROR;
  const names = asked.map((section) => toLowerAscii(asCString(section)));
  let chosen = asked.length === 0 ? defaultSections.get(version) : undefined;
  chosen ??= [...sectionsFor(names, version), ...moduleSectionsFor(names, context)];
  if (asked.length === 0) defaultSections.set(version, chosen);
  let all = '';
  for (const { title, text } of chosen) all += `${all === '' ? '' : '\r\n'}# ${title}\r\n${text(context)}`;
  return new VerbatimReply('txt', all);
}

/** The modules' sections. They come last, and neither plain INFO nor INFO ALL shows them. */
function moduleSectionsFor(asked: readonly string[], { node }: CommandContext): NamedSection[] {
  const wantsAll = asked.includes('everything') || asked.includes('modules');
  // NodeContext cannot use the type RedisModule, which refers back to it.
  const modules = node.commands.modules as readonly RedisModule[];
  return modules.flatMap(({ name: module, infoSections = {} }) =>
    Object.entries(infoSections)
      .filter(([name]) => wantsAll || asked.includes(module) || asked.includes(name))
      .map(([name, section]) => ({ name, title: name, text: rendererOfLines(section) })),
  );
}

function sectionsFor(asked: readonly string[], version: RedisVersion): readonly NamedSection[] {
  const wantsAll = asked.includes('all') || asked.includes('everything');
  const wantsDefault = asked.length === 0 || asked.includes('default');
  const names = asked.map((name) => (name === 'modules' ? 'module_list' : name));
  return SECTIONS.filter(({ name, onDemand, byNameOnly, since }) => {
    if (since !== undefined && !isSince(version, since)) return false;
    if (byNameOnly !== undefined) return names.includes(name) && isSince(version, byNameOnly);
    return wantsAll || names.includes(name) || (wantsDefault && onDemand !== true);
  });
}

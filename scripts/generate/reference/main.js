/** Writes docs/reference with typedoc: `npm run docs:generate`. */
import { register } from 'node:module';
import { join } from 'node:path';
import { builtPart } from '../../build/parts.js';
import { prepareDeclarations } from './declarations.js';

register('./typescript6.js', import.meta.url);
const { Application, Comment, Converter, ParameterReflection, ReflectionFlag, ReflectionKind } = await import(
  'typedoc'
);

/** Import names by declaration file. The first one documents what several of them export. */
const ENTRIES = new Map([
  ['index', 'redis-test-cluster'],
  ['hooks/hooks', 'redis-test-cluster/hooks'],
  ['setup/config/config', 'redis-test-cluster/config'],
  ['hooks/vitest', 'redis-test-cluster/vitest'],
  ['hooks/vitest-global-setup', 'redis-test-cluster/vitest/global-setup'],
]);
/** The summary of each module, by its name in the reference. @type {Record<string, string>} */
const SUMMARIES = {
  'redis-test-cluster':
    'Starts and controls clusters and servers. It registers no hooks, and works with any test runner.',
  'redis-test-cluster/hooks': 'Hooks and matchers for Jest, Mocha, node:test and other test runners.',
  'redis-test-cluster/config':
    'A plugin for vitest and a wrapper for Jest, which give each test file its nodes and guard the whole run.',
  'redis-test-cluster/vitest': 'Fixtures, hooks and matchers for vitest. It also re-exports the main entry.',
  'redis-test-cluster/vitest/global-setup':
    'A global setup for vitest that shares one cluster among all test files.',
  'supporting-types': 'Types that appear in signatures but cannot be imported.',
};
/** What the methods of remote handles derive from. @type {Record<string, string>} */
const ORIGINALS = {
  RemoteCluster: 'Cluster',
  RemoteServer: 'Server',
  RemoteDeployment: 'Deployment',
  RemoteNode: 'TestNode',
  RemoteSlotMove: 'SlotMove',
  RemoteAtomicMove: 'AtomicMove',
  RemoteFault: 'Fault',
  RemotePartition: 'Fault',
  RemoteHold: 'Fault',
  RemoteClientFault: 'Fault',
};
/** The classes that users construct. The constructors of the others take internal objects. */
const CONSTRUCTED = /^(Random|RedisTestClusterError)$/;

/** @type {import('typedoc').TypeDocOptions & import('typedoc-plugin-markdown').PluginOptions & { internalModule: string }} */
const options = {
  name: 'API reference',
  entryPoints: [...ENTRIES.keys()].map((file) => `.build/reference/src/${file}.d.ts`),
  tsconfig: 'scripts/generate/reference/tsconfig.json',
  plugin: ['typedoc-plugin-markdown', 'typedoc-plugin-missing-exports'],
  internalModule: 'supporting-types',
  out: 'docs/reference',
  readme: 'none',
  logLevel: 'Warn',
  skipErrorChecking: true,
  disableSources: true,
  excludeExternals: true,
  excludeInternal: true,
  excludeProtected: true,
  groupOrder: ['Functions', 'Classes', 'Constructors', 'Properties', 'Accessors', 'Methods', '*'],
  hidePageHeader: true,
  expandObjects: true,
  indexFormat: 'table',
  parametersFormat: 'table',
  typeDeclarationFormat: 'table',
};

prepareDeclarations(join(await builtPart('declarations'), 'types'), '.build/reference');
const app = await Application.bootstrapWithPlugins(options);
app.converter.on(
  Converter.EVENT_RESOLVE_BEGIN,
  ({ project }) => {
    for (const module of project.children ?? []) module.name = ENTRIES.get(module.name) ?? module.name;
    for (const each of project.getReflectionsByKind(ReflectionKind.Constructor))
      if (!CONSTRUCTED.test(each.parent?.name ?? '')) project.removeReflection(each);
    for (const each of project.getReflectionsByKind(ReflectionKind.Method))
      if (each.name === '[INSPECT]') project.removeReflection(each);
    // The entry for vitest re-exports all of the main one.
    for (const each of project.getReflectionsByKind(ReflectionKind.Reference))
      if (
        each.isReference() &&
        each.parent !== project.children?.[0] &&
        each.getTargetReflectionDeep().parent === project.children?.[0]
      )
        project.removeReflection(each);
    hideInheritance(project);
    spreadParameters(project);
    describeProperties(project);
  },
  Number.MAX_SAFE_INTEGER,
);
// After references are resolved, and before the index pages are grouped.
app.converter.on(
  Converter.EVENT_RESOLVE_END,
  ({ project }) => {
    hideInheritance(project);
    removeUnreferenced(project);
    for (const module of project.getReflectionsByKind(ReflectionKind.SomeModule)) {
      const text = SUMMARIES[module.name];
      if (text !== undefined) module.comment = new Comment([{ kind: 'text', text }]);
    }
  },
  -1,
);
const project = await app.convert();
if (project === undefined) throw new Error('typedoc could not read the declarations');
await app.generateOutputs(project);
if (app.logger.hasErrors()) process.exitCode = 1;

/** Inherited members are listed in full, and most base types are internal. @param {import('typedoc').ProjectReflection} project */
function hideInheritance({ reflections }) {
  for (const each of Object.values(reflections))
    for (const key of [
      'inheritedFrom',
      'overwrites',
      'implementationOf',
      'extendedTypes',
      'implementedTypes',
      'typeHierarchy',
    ])
      Reflect.set(each, key, undefined);
}

/** The methods of remote handles are derived types. Shows `...args: [a: A, b?: B]` and the original's summary, as editors do. @param {import('typedoc').ProjectReflection} project */
function spreadParameters(project) {
  for (const signature of project.getReflectionsByKind(ReflectionKind.CallSignature)) {
    if (!signature.isSignature()) continue;
    const [first] = signature.parameters ?? [];
    if (!first?.flags.isRest || first.type?.type !== 'tuple') continue;
    const members = first.type.elements.filter((each) => each.type === 'namedTupleMember');
    if (members.length < first.type.elements.length) continue;
    const overload = signature.parent.signatures?.indexOf(signature) ?? 0;
    const summary = originalOf(project, signature.parent)?.signatures?.[overload]?.comment?.summary;
    if (summary) signature.comment = new Comment(summary);
    signature.parameters = members.map(({ name, element, isOptional }) => {
      const parameter = new ParameterReflection(name, ReflectionKind.Parameter, signature);
      parameter.setFlag(ReflectionFlag.Optional, isOptional);
      return Object.assign(parameter, { type: element });
    });
  }
}

/** Gives the derived properties of remote handles the summary of their original. @param {import('typedoc').ProjectReflection} project */
function describeProperties(project) {
  for (const member of project.getReflectionsByKind(ReflectionKind.Property | ReflectionKind.Accessor)) {
    const original = originalOf(project, member);
    if (original === undefined || !member.isDeclaration()) continue;
    const summary = (original.getSignature ?? original).comment?.summary;
    if (summary) (member.getSignature ?? member).comment ??= new Comment(summary);
    member.setFlag(ReflectionFlag.Abstract, false);
    member.setFlag(ReflectionFlag.Readonly, member.getSignature === undefined);
  }
}

/** @param {import('typedoc').ProjectReflection} project @param {import('typedoc').Reflection} member */
function originalOf(project, { name, parent }) {
  const original = project.children?.[0]?.getChildByName([ORIGINALS[parent?.name ?? ''] ?? '', name]);
  return original?.isDeclaration() ? original : undefined;
}

/** Drops the supporting types that only hidden constructors and base types led to. @param {import('typedoc').ProjectReflection} project */
function removeUnreferenced(project) {
  const modules = project.getReflectionsByKind(ReflectionKind.SomeModule);
  const members = modules
    .flatMap((module) => (module.isDeclaration() && module.children) || [])
    .filter((each) => !modules.includes(each));
  const reached = new Set(members.filter(({ parent }) => parent?.name !== options.internalModule));
  for (const member of reached)
    for (const [, id] of JSON.stringify(app.serializer.toObject(member)).matchAll(/"target":(\d+)/g)) {
      const target = members.find((each) => each.id === Number(id));
      if (target !== undefined) reached.add(target);
    }
  for (const member of members) if (!reached.has(member)) project.removeReflection(member);
}

/** The handles, their documented types and the declarations agree. A mismatch is a type error that names the method. */
import { readdirSync, readFileSync } from 'node:fs';
import type * as v from 'valibot';
import { expect, it } from 'vitest';
import { methodsPage, PAGE } from '../../scripts/generate/methods/table.js';
import type { TopologyKind } from '../../src/api/capabilities.js';
import { type ParamsOf, unprefixedMethodName } from '../../src/api/method.js';
import { METHODS, methodOf } from '../../src/api/methods/index.js';
import type { SENTINEL_METHODS, STANDALONE_METHODS } from '../../src/api/methods/topology.js';
import type { NodeLike, Schema } from '../../src/api/schema.js';
import type * as kit from '../../src/index.js';

type All = typeof METHODS;
type Callable = (...args: never[]) => unknown;
type Without<Table, Mark> = { [Name in keyof Table as Table[Name] extends Mark ? never : Name]: Table[Name] };
type Of<Prefix extends string> = {
  [Name in keyof All as Name extends `${Prefix}.${infer Key}` ? Key : never]: All[Name];
};
type OfAny = Without<Omit<All, `${string}.${string}`>, { only: 'control' | 'rpc' | 'http' }>;
type OfTopology<Kind, Own = unknown> = Omit<
  Without<OfAny, { topology: Exclude<TopologyKind, Kind> }>,
  keyof Own
> &
  Own;

/** The names of all options, nested ones too. */
type Opaque =
  | string
  | NodeLike
  | Callable
  | readonly unknown[]
  | ReadonlyMap<unknown, unknown>
  | RegExp
  | Date
  | Uint8Array
  | { format: string };
type Paths<T> = T extends Opaque
  ? never
  : T extends object
    ? { [Key in keyof T & string]: Key | `${Key}.${Paths<T[Key]>}` }[keyof T & string]
    : never;

type ValuesOf<T> = T[keyof T];
type Accepted<Method> =
  | (Method extends { params: infer P } ? ValuesOf<ParamsOf<{ params: P }>> : never)
  | (Method extends { isVariadic: true }
      ? kit.CommandArgument
      : Method extends { options: infer O }
        ? ParamsOf<{ options: O }>
        : never);
/** `Parameters` sees only the last overload. */
type Given<Name, Member extends Callable> =
  | NonNullable<Parameters<Member>[number]>
  | (Name extends 'migrateSlot' ? kit.MigrateSlotOptions : never);
type Returned<Member> = Awaited<Member extends Callable ? ReturnType<Member> : Member>;
type Result<Method> = Method extends { result: () => infer S extends Schema }
  ? v.InferInput<S>
  : ReturnType<() => void>;
/** Remote handles get these methods in another form, which every-option.slow.test.ts checks. */
type Converted = 'inFlight' | 'held' | 'step' | 'continue' | 'continueTo' | 'abort';

type Mismatch<Name extends string, Member, Method> =
  | (Member extends Callable
      ?
          | `${Name}: ${Exclude<Paths<Given<Name, Member>>, Paths<Accepted<Method>>>} is not declared`
          | `${Name}: ${Exclude<Paths<Accepted<Method>>, Paths<Given<Name, Member>>>} is not documented`
          | ([Given<Name, Member>] extends [Accepted<Method>]
              ? never
              : `${Name}: an argument does not fit its schema`)
          | ([ReturnType<Member>, Method] extends [Promise<unknown>, { form: string }]
              ? `${Name}: is not synchronous`
              : never)
          | (ReturnType<Member> extends Promise<unknown>
              ? never
              : Method extends { form: 'sync' }
                ? never
                : `${Name}: needs form: 'sync'`)
      : never)
  | (Name extends Converted
      ? never
      : [Returned<Member>] extends [Result<Method>]
        ? never
        : `${Name}: the result does not fit its schema`);

/** Internal members, and those that take no arguments and work everywhere. */
type Undeclared =
  | 'Connector'
  | 'toJSON'
  | 'toString'
  | 'stop'
  | 'betweenTests'
  | 'forgetConnection'
  | 'isDark'
  | 'moveTo'
  | 'whenAwake'
  | 'resumeNow'
  | 'dispose'
  | 'release'
  | 'count'
  | 'begin'
  | 'abandon'
  | 'holding'
  | 'inFlight';

type Problems<Table, Handle, Remote> =
  | ValuesOf<{
      [Name in keyof Table & string]: Name extends keyof Handle
        ? Mismatch<Name, Handle[Name], Table[Name]>
        : `${Name}: is not on the handle`;
    }>
  | `${Exclude<keyof Without<Table, { only: 'process' }> & keyof Handle & string, keyof Remote>}: is not forwarded in src/kit/remote`
  | `${Exclude<keyof Table & keyof Remote & string, keyof Without<Table, { only: 'process' }> | 'node' | 'when' | 'command'>}: belongs in NotDerived in src/kit/remote`
  | `${Exclude<keyof Handle & string, keyof Without<Handle, Callable> | keyof Table | Undeclared>}: has no declaration`;

type RestartWithExtra = (options: kit.RestartOptions & { extra?: true }) => Promise<void>;
type None<Found extends never> = Found;
// biome-ignore lint/suspicious/noExportsInTest: the compiler refuses an unused type.
export type Checked = [
  None<Problems<OfTopology<'cluster'>, kit.Cluster, kit.RemoteCluster>>,
  None<Problems<OfTopology<'standalone', typeof STANDALONE_METHODS>, kit.Server, kit.RemoteServer>>,
  None<Problems<OfTopology<'sentinel', typeof SENTINEL_METHODS>, kit.SentinelGroup, kit.RemoteSentinelGroup>>,
  None<Problems<Of<'node'>, kit.TestNode, kit.RemoteNode>>,
  None<Problems<Of<'fault'>, kit.ClientFault, kit.RemoteClientFault>>,
  None<Problems<Of<'move'>, kit.SlotMove, kit.RemoteSlotMove>>,
  // Results can be annotated with the types of the cluster in process.
  None<Exclude<Returned<kit.RemoteCluster['delayMessages']>, kit.RemoteFault<kit.Message>>>,
  None<Exclude<Returned<kit.RemoteCluster['whenCommand']>, readonly kit.Remote<kit.CommandCall>[]>>,
  None<Exclude<kit.RemoteFault<kit.Message>, Returned<kit.RemoteCluster['delayMessages']>>>,
  // Remote signatures keep their overloads and properties, and take no functions.
  None<Exclude<Returned<kit.RemoteCluster['migrateSlot']>, kit.RemoteAtomicMove>>,
  None<
    Exclude<
      kit.RemoteCluster['migrateSlot'],
      (options: { slot: 1; to: kit.RemoteNode }) => Promise<kit.RemoteSlotMove>
    >
  >,
  None<Exclude<kit.RemoteCluster['natMap'], Promise<kit.Cluster['natMap']>>>,
  None<Exclude<kit.RemoteClientFaultSpec, Parameters<kit.RemoteNode['inject']>[0]>>,
  None<Extract<{ handler: () => null }, Parameters<kit.RemoteNode['inject']>[0]>>,
  None<Extract<'match', Paths<Parameters<kit.RemoteCluster['record']>[0]['commands']>>>,
  // @ts-expect-error: an option without a declaration is noticed.
  None<Mismatch<'restart', RestartWithExtra, All['node.restart']>>,
  // @ts-expect-error: so is a method without one.
  None<Problems<Of<'node'>, kit.TestNode & { extra(): void }, kit.RemoteNode>>,
];

it('every public method of a cluster, server, group or node has a doc comment', () => {
  const source = new URL('../../src/', import.meta.url);
  const onHandles = Object.keys(METHODS).filter((name) => (methodOf(name)?.only ?? 'process') === 'process');
  const names = new Set(onHandles.map(unprefixedMethodName));
  const handles = readdirSync(source, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => readFileSync(new URL(file, source), 'utf8'))
    .filter((code) => code.includes('    checkCalls('))
    .map((code) => code.slice(code.indexOf('    checkCalls(')).split('\n}')[0] ?? '');
  const undocumented = handles.flatMap((code) => {
    const members = [...code.matchAll(/(\*\/\s+)?^ {2}(?:async |get )?(\w+)\(/gm)];
    // Of a method with overloads, the first one counts.
    return [...names].filter((name) => members.find((member) => member[2] === name)?.[0].startsWith(' '));
  });
  expect(handles.length).toBeGreaterThan(3);
  expect(undocumented).toEqual([]);
});

it("the manual's table of supported methods is up to date (npm run methods:generate)", () => {
  expect(readFileSync(PAGE, 'utf8').replaceAll('\r\n', '\n')).toBe(methodsPage());
});

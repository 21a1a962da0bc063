/** Records the methods that tests call on servers in a container, for support/container-methods-reporter.ts. */
import { afterEach, beforeAll } from 'vitest';
import { supportDiffCopies } from '../../../../src/api/diff-copies.js';
import { toNamedParams } from '../../../../src/api/method.js';
import { methodOf } from '../../../../src/api/methods/index.js';
import { TestNode } from '../../../../src/kit/components/nodes/test-node.js';
import { Cluster } from '../../../../src/kit/topologies/cluster/cluster.js';
import { Deployment } from '../../../../src/kit/topologies/deployment.js';
import { PrimaryDeployment } from '../../../../src/kit/topologies/primary-deployment.js';
import { SentinelGroup } from '../../../../src/kit/topologies/sentinel/sentinel-group.js';
import { Server } from '../../../../src/kit/topologies/standalone/server.js';

/** The calls that have succeeded, as docs/methods.md names them. */
const called = new Set<string>();
let isRecording = false;

export function recordCalledMethods(): void {
  beforeAll(() => {
    if (isRecording) return;
    isRecording = true;
    watch(TestNode.prototype, 'node.');
    for (const { prototype } of [Deployment, Cluster, PrimaryDeployment, Server, SentinelGroup])
      watch(prototype, '');
  });
  afterEach(({ task }) => {
    task.meta.containerMethods = [...called];
  });
}

function watch(prototype: object, prefix: string): void {
  // The library wraps the getters at their first use. Ours must be the outer wrapper, to see who calls them.
  supportDiffCopies(Object.create(prototype));
  for (const [key, descriptor] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
    const method = methodOf(prefix + key);
    if (method === undefined) continue;
    const kind = descriptor.get === undefined ? 'value' : 'get';
    const name = `\`${prefix}${key}${kind === 'get' ? '' : '()'}\``;
    const watched = function (this: Deployment | TestNode, ...args: unknown[]): unknown {
      const result = descriptor[kind].apply(this, args);
      const cases = method.cases ?? [];
      if ((called.has(name) && cases.length === 0) || !isCalledByTest(watched) || !isInContainer(this))
        return result;
      const record = (value: unknown): unknown => {
        called.add(name);
        for (const { label, when } of cases) {
          const declared = methodOf(key, (this as Deployment).kit.topology.kind) ?? method;
          if (when(toNamedParams(key, declared, args))) called.add(`${name} with ${label}`);
        }
        return value;
      };
      return result instanceof Promise ? result.then(record) : record(result);
    };
    Object.defineProperty(prototype, key, { [kind]: watched });
  }
}

/** The library calls its own methods too, and those calls do not count. */
function isCalledByTest(callee: (...args: never[]) => unknown): boolean {
  const site = { stack: '' };
  Error.captureStackTrace(site, callee);
  const caller = site.stack.split('\n')[1] ?? '';
  return caller.replaceAll('\\', '/').includes(`${process.cwd().replaceAll('\\', '/')}/test/`);
}

function isInContainer(handle: Deployment | TestNode): boolean {
  const { backend } =
    handle instanceof TestNode ? (handle.backendNode as unknown as Deployment['kit']) : handle.kit;
  return backend?.kind === 'container';
}

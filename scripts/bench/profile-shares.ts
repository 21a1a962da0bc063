/** Adds up a CPU profile of the built package by layer: the folders of src/, and what V8 and Node.js do. */
import { readFileSync } from 'node:fs';
import type { Profiler, Runtime } from 'node:inspector';
import { fileURLToPath } from 'node:url';

/** The bundler begins each module with its path. */
const MODULE = /^\/\/(?:#region)? (src\/(?:server\/|kit\/|interception\/)?[\w-]+|fixtures)/;
const NATIVE: readonly (readonly [name: RegExp, layer: string])[] = [
  [/^\(garbage collector\)$/, 'garbage collection'],
  [/^\(program\)$/, 'event loop, reads of sockets'],
  [/^write(v|Buffer|Latin1String)$/, 'writes to sockets'],
  [/wasm-to-js|js-to-wasm/, 'Lua'],
];

/** @returns the layers by their shares, 0 to 1, the greatest first. Time in which the process was idle does not count. */
export function sharesOf({ nodes }: Profiler.Profile): [layer: string, share: number][] {
  const files = new Map<string, string[]>();
  const layerOf = ({ functionName, url, lineNumber }: Runtime.CallFrame): string | undefined => {
    const native = NATIVE.find(([name]) => name.test(functionName));
    if (native !== undefined || url === '') return native?.[1];
    if (url.includes('wasm')) return 'Lua';
    if (/^node:(internal\/(modules|bootstrap|deps|vm)|fs)/.test(url)) return 'reading and parsing code';
    if (!url.includes('/dist/src/')) return 'other parts of Node.js';
    if (!files.has(url)) files.set(url, layersOfLines(url));
    return files.get(url)?.[lineNumber];
  };
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const hits = new Map<string, number>();
  // The time in V8's built-in functions is attributed to their caller.
  const visit = (node: Profiler.ProfileNode | undefined, ofCaller: string): void => {
    if (node === undefined || node.callFrame.functionName === '(idle)') return;
    if (node.callFrame.url === 'node:inspector') return;
    const layer = layerOf(node.callFrame) ?? ofCaller;
    hits.set(layer, (hits.get(layer) ?? 0) + (node.hitCount ?? 0));
    for (const child of node.children ?? []) visit(byId.get(child), layer);
  };
  visit(nodes[0], 'other parts of Node.js');
  const total = [...hits.values()].reduce((sum, count) => sum + count, 0);
  return [...hits].sort(([, one], [, other]) => other - one).map(([layer, count]) => [layer, count / total]);
}

function layersOfLines(url: string): string[] {
  let layer = 'top level of modules';
  return readFileSync(url.startsWith('file:') ? fileURLToPath(url) : url, 'utf8')
    .split('\n')
    .map((line) => {
      layer = MODULE.exec(line)?.[1] ?? layer;
      return layer;
    });
}

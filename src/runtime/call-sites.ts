/** Stack frames as objects. Their text is slow to make, and a runner's source maps change its paths. */

export type CallSites = readonly NodeJS.CallSite[];

/** @param above the frames of this function, and of those that it called, are left out. */
export function captureCallSites(above: (...args: never[]) => unknown, count: number): CallSites {
  const { prepareStackTrace, stackTraceLimit } = Error;
  const holder: { stack?: CallSites } = {};
  Error.prepareStackTrace = keepSites;
  Error.stackTraceLimit = count;
  try {
    Error.captureStackTrace(holder, above);
    // While another stack is being formatted, as by a source map library, V8 gives only text.
    return Array.isArray(holder.stack) ? holder.stack : [];
  } finally {
    Error.prepareStackTrace = prepareStackTrace;
    Error.stackTraceLimit = stackTraceLimit;
  }
}

function keepSites(_error: Error, sites: CallSites): CallSites {
  return sites;
}

/** Like `error.stack`, with the source maps of the runner. */
export function stackOf(sites: CallSites): string {
  const prepared: unknown = Error.prepareStackTrace?.(new Error('set here'), [...sites]);
  return typeof prepared === 'string' ? prepared : sites.map((site) => `at ${String(site)}`).join('\n');
}

/** False for the frames of Node.js and of the engine. */
export function isUserlandFrame(site: NodeJS.CallSite): boolean {
  return !/^(node:|$)/.test(site.getFileName() ?? '');
}

/** What the source maps of the runners read from a frame. */
const FACTS =
  'getFileName getScriptNameOrSourceURL getLineNumber getColumnNumber getEnclosingLineNumber getEnclosingColumnNumber getFunctionName getMethodName getTypeName getEvalOrigin getPromiseIndex isAsync isConstructor isEval isNative isPromiseAll isToplevel toString';

/** A frame keeps its `this` from being collected, and this copy does not. Libraries clone a frame by the methods of its prototype. */
export function copyCallSite(site: NodeJS.CallSite): NodeJS.CallSite {
  const methods = FACTS.split(' ').map((name) => {
    const value: unknown = Reflect.get(site, name)?.call(site);
    return [name, returning(value)];
  });
  return Object.create(Object.fromEntries(methods));
}

/** A closure within copyCallSite() would keep the frame. */
function returning(value: unknown): () => unknown {
  return () => value;
}

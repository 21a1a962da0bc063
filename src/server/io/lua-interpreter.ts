/**
 * Finds the Lua interpreter, a WebAssembly file of the package wasmoon-lua5.1, and starts it on first use.
 * Nodes share it.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { nextLoopTurn, realNowMs } from '../../runtime/natives.js';
import { unstubbedFs } from '../../runtime/unstubbed-fs.js';
import { LuaEngine } from '../lua/engine.js';
import type { ScriptingHost } from '../node/node-host.js';
import type { ClockController } from './clock-controller.js';

/**
 * Gives nodes the Lua engine. A long script runs in slices, one per turn of the event loop.
 * @param clockController drives the clock, and runs each slice as it runs a client's request.
 */
export function scriptingHostOf(clockController: ClockController): ScriptingHost {
  return {
    engine: luaEngine,
    realNowMs,
    later: (run) => void nextLoopTurn().then(() => clockController.input(run)),
  };
}

/**
 * The original function is saved, because the first script may run in a test that has stubbed
 * fs.readFileSync().
 */
const readFile = readFileSync;
const unstubbed = unstubbedFs(createRequire('/')('node:fs'));

let engine: LuaEngine | null = null;

/** The shared interpreter, replaced if it has crashed. */
export function luaEngine(): LuaEngine {
  if (engine === null || engine.isBroken) engine = new LuaEngine(readInterpreter(), realNowMs);
  return engine;
}

export function readInterpreter(): Uint8Array {
  return unstubbed(() => readFile(interpreterPath()));
}

/**
 * Finds the WebAssembly file, which the build copies into this package. A dependency on wasmoon-lua5.1 would
 * add global types to the user's project, and can break `tsc`.
 */
function interpreterPath(): string {
  const require = createRequire(ownFileName());
  try {
    return createRequire(require.resolve('redis-test-cluster/package.json')).resolve(
      './dist/src/liblua5.1.wasm',
    );
  } catch {
    // When running from source, there is no built copy.
    return require.resolve('wasmoon-lua5.1/dist/liblua5.1.wasm');
  }
}

/** This file's name or URL, for resolving dependencies. It comes from a stack trace, which works in both ESM and CommonJS. */
function ownFileName(): string {
  const { prepareStackTrace, stackTraceLimit } = Error;
  try {
    // Some test setups set the limit to 0.
    Error.stackTraceLimit = 1;
    Error.prepareStackTrace = (_error, sites) =>
      sites[0]?.getFileName() ?? sites[0]?.getScriptNameOrSourceURL() ?? '';
    return String(new Error('for its stack').stack);
  } finally {
    Error.prepareStackTrace = prepareStackTrace;
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** The first line of a script, which may name its engine and its flags: `#!lua flags=no-writes,allow-stale` (evalExtractShebangFlags of eval.c). https://redis.io/docs/latest/develop/interact/programmability/eval-intro/#script-flags */
import { DEFAULT_VERSION, type RedisVersion } from '../releases/releases.js';
import { since } from '../releases/since.js';
import { type ByteString, toLowerAscii } from '../resp/byte-string.js';
import { ErrorReply } from '../resp/reply.js';
import { splitArguments } from '../resp/split-arguments.js';

export const SCRIPT_FLAGS = [
  'no-writes',
  'allow-oom',
  'allow-stale',
  'no-cluster',
  'allow-cross-slot-keys',
] as const;

export type ScriptFlag = (typeof SCRIPT_FLAGS)[number];

export interface Shebang {
  /** The script's flags; null without a shebang line, and before Redis 7.0. */
  readonly flags: ReadonlySet<ScriptFlag> | null;
  /** The length of the shebang line, without its newline. */
  readonly length: number;
}

const NONE: Shebang = { flags: null, length: 0 };
const ENGINE = '#!lua';
const FLAGS = 'flags=';

const readsShebang = since('7.0');
/** Since 8.1, Valkey can have engines other than Lua, and checks the engine after the flags. */
const looksForEngineLast = since({ valkey: '8.1.0' });

export function parseShebang(
  script: ByteString,
  version: RedisVersion = DEFAULT_VERSION,
): Shebang | ErrorReply {
  if (!script.startsWith('#!') || !readsShebang(version)) return NONE;
  const length = script.indexOf('\n');
  const nul = script.indexOf('\0');
  if (length < 0 || (nul >= 0 && nul < length)) return new ErrorReply('ERR Invalid script shebang');
  const parts = splitArguments(script.slice(0, length));
  const engine = parts?.[0];
  if (parts === null || engine === undefined) return new ErrorReply('ERR Invalid engine in script shebang');
  const asksForOther = refusalOfEngine(engine, version);
  if (asksForOther !== null && !looksForEngineLast(version)) return asksForOther;
  const flags = new Set<ScriptFlag>();
  for (const part of parts.slice(1)) {
    if (!part.startsWith(FLAGS)) return new ErrorReply(`ERR Unknown lua shebang option: ${part}`);
    const names = part.slice(FLAGS.length);
    for (const name of names === '' ? [] : names.split(',')) {
      if (!isFlag(name)) return new ErrorReply(`ERR Unexpected flag in script shebang: ${name}`);
      flags.add(name);
    }
  }
  return asksForOther ?? { flags, length };
}

function refusalOfEngine(engine: ByteString, version: RedisVersion): ErrorReply | null {
  if (!looksForEngineLast(version))
    return engine === ENGINE ? null : new ErrorReply(`ERR Unexpected engine in script shebang: ${engine}`);
  const name = engine.slice(2);
  return toLowerAscii(name) === 'lua'
    ? null
    : new ErrorReply(`ERR Could not find scripting engine '${name}'`);
}

function isFlag(name: string): name is ScriptFlag {
  return (SCRIPT_FLAGS as readonly string[]).includes(name);
}

/** Restores the 6.2 wording of errors that Redis 7.0 changed. */
import { asCString, type ByteString } from '../byte-string.js';
import { ErrorReply } from '../reply.js';

type Rewording = readonly [later: RegExp, before: string | ((argv: readonly ByteString[]) => string)];

const REWORDINGS: readonly Rewording[] = [
  [/^ERR unknown subcommand/, 'ERR Unknown subcommand'],
  [/^(ERR (?:invalid expire time in|at least 1 input key is needed for) )'(\w+)' command/, '$1$2'],
  [/^(ERR wrong number of arguments for )'mset(nx)?' command/, '$1MSET'],
  [/^(ERR wrong number of arguments for )'xadd' command/, '$1XADD'],
  [/^ERR .*( is not compatible with .* WITHCOORD)/, 'ERR STORE option in GEORADIUS$1S'],
  [/^(ERR RANK can't be zero: .* second) .*/, '$1, ...'],
  [/^(ERR unsupported unit provided. please use ).*/, '$1m, km, ft, mi'],
  [
    /^ERR (Unknown option .* for CONFIG SET .*|CONFIG SET failed .* immutable config)/s,
    ([, , name = '']) => `ERR Unsupported CONFIG parameter: ${asCString(name)}`,
  ],
  [
    /^ERR CONFIG SET failed \(possibly related to argument '((save|notify-keyspace-events|client-output-buffer-limit|oom-score-adj-values)'.*|[^']*'\))/s,
    ([, , name = '', value = '']) => `ERR Invalid argument '${asCString(value)}' for CONFIG SET '${name}'`,
  ],
  [/argument\(s\) must be one of/, 'argument must be one of'],
];

export function errorTextBefore70(error: ErrorReply, argv: readonly ByteString[]): ErrorReply {
  let { text } = error;
  for (const [later, before] of REWORDINGS)
    text = typeof before === 'string' ? text.replace(later, before) : text.replace(later, () => before(argv));
  return text === error.text ? error : new ErrorReply(text, error.isCounted);
}

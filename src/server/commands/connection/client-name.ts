/** CLIENT SETNAME, GETNAME and SETINFO: what a connection says about itself. https://redis.io/docs/latest/commands/client-setname/ https://redis.io/docs/latest/commands/client-setinfo/ */
import type { RedisVersion } from '../../releases/releases.js';
import { since, until } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { BAD_CLIENT_NAME, badClientInfo, unrecognizedClientInfo } from '../../resp/errors/index.js';
import { type ErrorReply, OK } from '../../resp/reply.js';
import type { Command } from '../command.js';

const looksBehindZero = until('7.2');

/** Only visible ASCII, so that a space always ends a field of CLIENT LIST. */
const PRINTABLE = /^[!-~]*$/;

/** Returns null for a valid name. An empty one is valid, and clears the name. Releases before 7.2 also check past a NUL byte. */
export function clientNameError(version: RedisVersion, name: ByteString): ErrorReply | null {
  return PRINTABLE.test(looksBehindZero(version) ? name : asCString(name)) ? null : BAD_CLIENT_NAME;
}

export const clientNameCommands = [
  {
    name: 'setname',
    summary: 'Names the connection.',
    since: '2.6.9',
    group: 'connection',
    complexity: 'O(1)',
    arity: 3,
    flags: ['noscript', 'loading', 'stale', 'sentinel'],
    aclCategories: ['connection'],
    tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
    variants: [
      [since({ valkey: '9.1' }), { flags: ['noscript', 'loading', 'stale', 'sentinel', 'allow_busy'] }],
      [until('7.2'), { tips: [] }],
    ],
    run({ node, session }, argv) {
      const refused = clientNameError(node.version, argv[2]!);
      if (refused !== null) return refused;
      session.name = argv[2]!;
      return OK;
    },
  },
  {
    name: 'getname',
    summary: 'The name of the connection.',
    since: '2.6.9',
    group: 'connection',
    complexity: 'O(1)',
    arity: 2,
    flags: ['noscript', 'loading', 'stale', 'sentinel'],
    variants: [
      [since({ valkey: '9.1' }), { flags: ['noscript', 'loading', 'stale', 'sentinel', 'allow_busy'] }],
    ],
    aclCategories: ['connection'],
    run: ({ session }) => (session.name === '' ? null : session.name),
  },
  {
    name: 'setinfo',
    summary: 'Sets the name or version of the client library.',
    since: '7.2.0',
    group: 'connection',
    complexity: 'O(1)',
    arity: 4,
    flags: ['noscript', 'loading', 'stale', 'sentinel'],
    variants: [
      [since({ valkey: '9.1' }), { flags: ['noscript', 'loading', 'stale', 'sentinel', 'allow_busy'] }],
    ],
    aclCategories: ['connection'],
    tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
    run({ session }, argv) {
      const option = toLowerAscii(asCString(argv[2]!));
      if (option !== 'lib-name' && option !== 'lib-ver') return unrecognizedClientInfo(argv[2]!);
      const value = argv[3]!;
      if (!PRINTABLE.test(asCString(value))) return badClientInfo(argv[2]!);
      if (option === 'lib-name') session.libName = value;
      else session.libVersion = value;
      return OK;
    },
  },
] as const satisfies readonly Command[];

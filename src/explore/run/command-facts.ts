/** Describes commands and replies: for readers, and so that a command is recognized in another run. */
import { createHash } from 'node:crypto';
import { hashSlotOfBytes } from '../../../fixtures/key-slot.js';
import { escapeControlCharacters } from '../../base/arguments.js';
import { redactArguments } from '../../base/secrets.js';
import { commandNameOfCall } from '../../kit/components/faults/command-call.js';
import type { KnownCommand } from '../../server/commands/known-command.js';
import { type ByteString, fromByteString } from '../../server/resp/byte-string.js';
import { decodeReplies, type ReplyFrame, replyPrefix } from '../../server/resp/reply-decoder.js';
import type { Secrets } from '../secrets.js';
import type { CommandFacts } from '../trace.js';
import { scriptName } from './script-name.js';

/**
 * The start and stop marker commands, which an `--exec` program sends in place of calling withFaults(). They
 * have a key, so that every cluster client can route them.
 */
export const START_MARKER = 'GET explore:start';
export const STOP_MARKER = 'GET explore:stop';

const HOUSEKEEPING =
  /^(?:HELLO|AUTH|CLIENT|CLUSTER|COMMAND|CONFIG|ACL|INFO|PING|ECHO|ROLE|READONLY|READWRITE|ASKING|SELECT|RESET|QUIT)\b/;
const WRITES_INDIRECTLY = /^(?:EVAL|FCALL|S?PUBLISH|SCRIPT LOAD)$/;
/**
 * Matches timestamps and dates in keys. They are masked, because they can agree in the first two runs and
 * change later.
 */
const TIME_LIKE = /\d{4}[\d\-:.T]*/g;
const PUSH = /^[*>]\d+\r\n\$\d+\r\n([ps]?message|invalidate)\r\n/;
const SHOWN_WORDS = 8;
const WORD_LENGTH = 40;
const LINE_LENGTH = 90;
const LONGEST_READ = 4096;

/**
 * Describes a command from its arguments.
 * @param sourceOf returns the script with this SHA1, if the node has it.
 */
export function commandFactsOf(
  argv: readonly ByteString[],
  command: KnownCommand | undefined,
  secrets: Secrets,
  sourceOf: (sha: string) => ByteString | null,
): CommandFacts {
  const name = escapeControlCharacters(truncateText(commandNameOfCall(command, argv), WORD_LENGTH));
  const positions = command?.acceptsArgumentCount(argv.length) === true ? command.keyPositions(argv) : [];
  const keys = [...new Set(positions.map((position) => argv[position] as ByteString))];
  const subjects = name === 'PUBLISH' || name === 'SUBSCRIBE' ? argv.slice(1, 2) : keys;
  const redacted = redactArguments(argv, command?.fullName.split('|')[0]);
  secrets.learn(name, argv, redacted);

  // EVAL and EVALSHA count as one command, because clients choose between them by what a connection has sent
  // before.
  const family = commandFamilyOf(name);
  const script = family.startsWith('EVAL') ? digestOf(name, argv[1] ?? '') : '';
  const first = script !== '' || name.includes(' ') ? 2 : 1;
  const words = redacted.slice(first, first + SHOWN_WORDS).map((word) => argumentText(word, secrets));
  const source = script === '' ? null : name.startsWith('EVALSHA') ? sourceOf(script) : argv[1];
  const label = readable(scriptName(source ?? ''), secrets, WORD_LENGTH);
  if (script !== '')
    words.unshift(`<script ${escapeControlCharacters(script.slice(0, 6))}${label && `: ${label}`}>`);
  if (argv.length > first + SHOWN_WORDS) words.push('...');
  const text = truncateText([name, ...words].join(' '), LINE_LENGTH + label.length);
  return {
    name,
    text,
    script,
    hasShebang: source?.startsWith('#!') === true,
    fingerprint: stableHash([family, script, ...argv.slice(first)]),
    signatures: signaturesOf(family, script, subjects[0]),
    keys: subjects,
    slot: keys[0] === undefined ? null : hashSlotOfBytes(keys[0]),
    mayWrite: command?.isWrite === true || WRITES_INDIRECTLY.test(family),
    usesScriptCache: family !== name,
    role:
      HOUSEKEEPING.test(name) || text === START_MARKER || text === STOP_MARKER ? 'housekeeping' : 'command',
  };
}

/** The facts of a MULTI or EXEC, combined with those of the commands in its transaction. */
export function transactionFacts(own: CommandFacts, queued: readonly CommandFacts[]): CommandFacts {
  const keys = [...new Set(queued.flatMap((facts) => facts.keys))];
  return {
    ...own,
    text:
      own.name === 'EXEC'
        ? `${truncateText(['MULTI', ...queued.map(({ text }) => text)].join('; '), LINE_LENGTH)}; EXEC`
        : own.text,
    fingerprint: stableHash([own.name, ...queued.map(({ fingerprint }) => fingerprint)]),
    signatures: signaturesOf(own.name, '', keys[0]),
    keys,
    slot: queued.find(({ slot }) => slot !== null)?.slot ?? null,
    mayWrite: queued.some(({ mayWrite }) => mayWrite),
    usesScriptCache: queued.some(({ usesScriptCache }) => usesScriptCache),
  };
}

/**
 * Derives distinct signatures for a command that was already blocked or subscribed before withFaults().
 * Commands are numbered per signature, so it would otherwise change the ids of later commands.
 */
export function blockedCommandFacts({ signatures }: CommandFacts): Pick<CommandFacts, 'signatures'> {
  return { signatures: signatures.map((signature) => stableHash(['waiting', signature])) };
}

/**
 * Describes a frame that a node has pushed.
 * @returns null unless the frame is a Pub/Sub message or an invalidation.
 */
export function pushFacts(frame: ReplyFrame, secrets: Secrets): CommandFacts | null {
  const start = replyPrefix(frame, LONGEST_READ);
  const kind = PUSH.exec(start)?.[1];
  if (kind === undefined) return null;
  const strings = [...start.matchAll(/\$\d+\r\n([^\r]*)/g)].map(([, text = '']) => text);
  const subject = strings[kind === 'pmessage' ? 2 : 1] ?? '';
  const [name, words] = kind === 'invalidate' ? ['INVALIDATE', 'invalidation of'] : ['MESSAGE', 'message on'];
  return {
    name,
    text: `${words} ${argumentText(subject, secrets)}`,
    script: '',
    fingerprint: stableHash([name, start]),
    signatures: signaturesOf(name, '', subject),
    keys: [subject],
    slot: null,
    mayWrite: false,
    usesScriptCache: false,
    role: 'push',
  };
}

/**
 * Describes a timer of the application like a command, so that a fault can target it.
 * @param site the stack trace of the timer's creation.
 */
export function timerFacts(delayMs: number, site: string): CommandFacts {
  const signatures = signaturesOf('TIMER', String(delayMs));
  return {
    name: 'TIMER',
    text: `a timer of ${delayMs} ms`,
    script: '',
    fingerprint: stableHash([String(delayMs), site]),
    signatures,
    keys: [],
    slot: null,
    mayWrite: false,
    usesScriptCache: false,
    role: 'timer',
  };
}

export function commandFamilyOf(name: string): string {
  return name.replace('EVALSHA', 'EVAL');
}

function digestOf(name: string, script: ByteString): string {
  return name.startsWith('EVALSHA')
    ? script.toLowerCase()
    : createHash('sha1').update(script, 'latin1').digest('hex');
}

/**
 * Three hashes that identify a command: with its key, with the key's prefix, and by name alone. The last two
 * serve for random keys, which the first run has not seen. Values are never included.
 */
function signaturesOf(family: string, script: string, key: ByteString = ''): string[] {
  const masked = key.replace(TIME_LIKE, '#');
  const prefix = masked.slice(0, masked.indexOf(':') + 1);
  return [[family, script, prefix, masked], [family, script, prefix], [family]].map((parts) =>
    stableHash(parts),
  );
}

/** A short FNV-1a hash that must never change. Stored replay strings and `accept` entries depend on it. */
export function stableHash(parts: readonly ByteString[]): string {
  let hash = 0x811c9dc5;
  // The extra iteration after each part hashes a separator.
  for (const part of parts)
    for (let index = 0; index <= part.length; index++)
      hash = Math.imul(hash ^ (index < part.length ? part.charCodeAt(index) : 256), 0x01000193);
  return (hash >>> 1).toString(36).padStart(6, '0');
}

export function argumentText(word: ByteString, secrets: Secrets): string {
  const text = readable(word, secrets, WORD_LENGTH);
  if (text.includes('\ufffd')) return `<${word.length} bytes>`;
  return text === '' || text.includes(' ') ? `"${text}"` : text;
}

export function replyFrameText(frame: ReplyFrame, secrets: Secrets): string {
  const bytes = frame.reduce((sum, { length }) => sum + length, 0);
  if (bytes > LONGEST_READ) return `<${bytes} bytes>`;
  const [text = ''] = decodeReplies<string>(frame.join(''), {
    scalar: (type, value) => {
      if (value === null || type === '_') return 'nil';
      return type === '$'
        ? `"${readable(value, secrets, WORD_LENGTH)}"`
        : readable(value, secrets, LINE_LENGTH);
    },
    aggregate: (_, items) => `[${items.join(', ')}]`,
  });
  return truncateText(text, LINE_LENGTH);
}

/** Whether one of the replies in the reply to an EXEC is NOSCRIPT. */
export function hasNoScriptError(frame: ReplyFrame): boolean {
  return decodeReplies<boolean>(frame.join(''), {
    scalar: (type, value) => type === '-' && value?.startsWith('NOSCRIPT') === true,
    aggregate: (_, items) => items.includes(true),
  }).includes(true);
}

/** Makes bytes printable. It redacts before it shortens, because half a password would not be recognized. */
function readable(bytes: ByteString, secrets: Secrets, length: number): string {
  return escapeControlCharacters(
    truncateText(secrets.redact(fromByteString(bytes.slice(0, LONGEST_READ))), length),
  );
}

export function truncateText(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length - 3)}...` : text;
}

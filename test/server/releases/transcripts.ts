/**
 * Recorded sessions with real servers. The first line of a file lists the releases; every other line is
 * `command => reply`, or `wait` for 20 ms. The same files check our nodes and, in the parity run, the servers.
 */
import { readdirSync, readFileSync } from 'node:fs';
import type { RedisVersion } from '../../../src/server/releases/releases.js';
import { splitArguments } from '../../../src/server/resp/split-arguments.js';
import { parseTypedReply, type TypedReply } from '../../parity/typed-reply.js';

const FOLDER = new URL('transcripts/', import.meta.url);

export const TRANSCRIPTS = readdirSync(FOLDER).map((name) => {
  const [head = '', ...lines] = readFileSync(new URL(name, FOLDER), 'latin1').trimEnd().split(/\r?\n/);
  return { name, versions: head.split(' ') as RedisVersion[], lines };
});

/** @returns the lines with the replies that came. */
export async function replay(
  lines: readonly string[],
  send: (argv: string[]) => Buffer | Promise<Buffer>,
  wait: (ms: number) => unknown,
): Promise<string[]> {
  const seen: string[] = [];
  for (const line of lines) {
    const [command = ''] = line.split(' => ');
    if (command === 'wait') await wait(20);
    seen.push(
      command === 'wait'
        ? command
        : `${command} => ${show(parseTypedReply(await send(splitArguments(command) ?? [])))}`,
    );
  }
  return seen;
}

function show({ type, value }: TypedReply): string {
  if (value === null) return 'nil';
  if (typeof value !== 'string') return `[${value.map(show).join(' ')}]`;
  if (type !== '$') return type + value;
  return /^[ -~]*$/.test(value) ? `"${value}"` : `0x${Buffer.from(value, 'latin1').toString('hex')}`;
}

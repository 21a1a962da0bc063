/** Sends a recorded sequence of commands to a server. The sequences delete all of its data. */
import { isUtf8 } from 'node:buffer';
import { connect } from 'node:net';
import { replyEnd } from '../../../support/reply-end.js';
import { matchesRecording } from './compare.js';
import type { Reply, Sequence, Step } from './recording.js';

interface Answer {
  readonly reply: Reply;
  readonly events: readonly Reply[];
}

/** The steps that the server at `url` answers differently. */
export async function differences(url: string, sequence: Sequence) {
  const answers = await play(new URL(url), sequence);
  return sequence.steps.flatMap((step, index) => {
    const got = answers[index]!;
    return matchesRecording(step, got.reply, got.events)
      ? []
      : [{ id: `${sequence.id}/${index}`, step, got }];
  });
}

/** Pipelines the steps, except where one depends on an earlier reply or on the other connection. */
async function play(url: URL, { resp = 2, steps }: Sequence): Promise<Answer[]> {
  const connections: ReturnType<typeof open>[] = [];
  const answers: Promise<Answer>[] = [];
  for (const [index, { cmd, conn = 0, settle }] of steps.entries()) {
    if (conn !== (steps[index - 1]?.conn ?? 0)) await answers[index - 1];
    const words: Buffer[] = [];
    for (const word of cmd) words.push(await bytesOf(word, answers));
    connections[conn] ??= open(url, resp);
    const { send } = connections[conn];
    answers.push(send(words));
    let isIndexing = settle === true;
    while (isIndexing)
      isIndexing = /"[+$]indexing",".1"/.test(
        JSON.stringify(await send([Buffer.from('FT.INFO'), words[1]!])),
      );
  }
  const all = await Promise.all(answers);
  for (const connection of connections) connection?.close();
  return all;
}

async function bytesOf(word: Step['cmd'][number], answers: readonly Promise<Answer>[]): Promise<Buffer> {
  if (typeof word === 'string') return Buffer.from(word);
  if ('base64' in word) return Buffer.from(word.base64, 'base64');
  const { reply } = await answers[word.step]!;
  const text = String(word.at ? reply[word.at] : reply);
  return Buffer.from(text.slice(1), text.startsWith('^') ? 'base64' : 'utf8');
}

function open(url: URL, resp: 2 | 3) {
  const socket = connect({ host: url.hostname, port: Number(url.port), noDelay: true });
  const waiting: ((answer: Answer) => void)[] = [];
  const events: Reply[] = [];
  let data = Buffer.alloc(0);
  socket.on('error', () => {});
  socket.on('close', () => {
    for (const resolve of waiting.splice(0)) resolve({ reply: '!no reply', events });
  });
  socket.on('data', (chunk) => {
    data = Buffer.concat([data, chunk]);
    while (replyEnd(data, 0) !== undefined) {
      const [reply, end] = parse(data, 0);
      data = data.subarray(end);
      if (reply[1] === '$pmessage') events.push(reply);
      else waiting.shift()?.({ reply, events: events.splice(0) });
    }
  });
  const send = (words: readonly Buffer[]): Promise<Answer> =>
    new Promise((resolve) => {
      if (socket.destroyed) return resolve({ reply: '!no reply', events });
      waiting.push(resolve);
      const parts = words.flatMap((word) => [Buffer.from(`$${word.length}\r\n`), word, Buffer.from('\r\n')]);
      socket.write(Buffer.concat([Buffer.from(`*${words.length}\r\n`), ...parts]));
    });
  if (resp === 3) void send([Buffer.from('HELLO'), Buffer.from('3')]);
  return { send, close: () => socket.destroy() };
}

/** A complete reply, and the offset after it. */
function parse(data: Buffer, start: number): [Reply, number] {
  const lineEnd = data.indexOf('\r\n', start);
  const type = data.toString('latin1', start, start + 1);
  const line = data.toString('utf8', start + 1, lineEnd);
  const size = Number(line);
  let next = lineEnd + 2;
  if (!'$=*%~>'.includes(type)) return [type + line, next];
  if (size < 0) return [`_${type}`, next];
  if ('$='.includes(type)) {
    const body = data.subarray(next, next + size);
    return [isUtf8(body) ? type + body.toString() : `^${body.toString('base64')}`, next + size + 2];
  }
  const list: Reply[] = [type];
  for (let left = type === '%' ? size * 2 : size; left > 0; left--) {
    const [element, end] = parse(data, next);
    list.push(element);
    next = end;
  }
  return [list, next];
}

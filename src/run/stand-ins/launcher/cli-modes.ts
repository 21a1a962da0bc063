/** The modes of redis-cli that do more than send one command: --scan, --pipe and --eval. */
import type { ByteString } from '../../../server/resp/byte-string.js';
import { encodeRequest } from '../../../server/resp/request-encoder.js';
import { type CliArguments, CliRefusal } from './cli-arguments.js';
import { type CliEnvironment, type OpenCliConnection, printReply } from './cli-session.js';

/** The marker that --pipe sends with a final ECHO, to recognise the last reply. */
const END_OF_PIPE = '\x00end of the pipe\xff';

export async function runScanMode(
  { send }: OpenCliConnection,
  given: CliArguments,
  environment: CliEnvironment,
): Promise<number> {
  const { pattern, count } = given;
  const options = [
    ...(pattern === null ? [] : ['MATCH', pattern]),
    ...(count === null ? [] : ['COUNT', count]),
  ];
  let cursor = '0';
  do {
    const reply = await send(['SCAN', cursor, ...options]);
    if (reply === null) throw new CliRefusal('\nI/O error');
    if (reply.type === '-') throw new CliRefusal(`SCAN error: ${reply.text}`);
    const [next, keys] = reply.items ?? [];
    for (const key of keys?.items ?? []) printReply([], key, given, environment);
    cursor = next?.text ?? '0';
  } while (cursor !== '0');
  return 0;
}

export async function runPipeMode(
  { connection, read }: OpenCliConnection,
  input: ByteString,
  environment: CliEnvironment,
): Promise<number> {
  connection.write(`${input}\r\n${encodeRequest(['ECHO', END_OF_PIPE])}`);
  environment.print('All data transferred. Waiting for the last reply...\n');
  let [errors, replies] = [0, 0];
  for (let reply = await read(); reply?.text !== END_OF_PIPE; reply = await read()) {
    if (reply === null) throw new CliRefusal('Error reading from the server');
    replies++;
    if (reply.type !== '-') continue;
    errors++;
    environment.printError(`${reply.text}\n`);
  }
  environment.print(`Last reply received from server.\nerrors: ${errors}, replies: ${replies}\n`);
  return errors === 0 ? 0 : 1;
}

/** Builds the EVAL command for --eval. `words` has the keys, then a comma, and then the other arguments. */
export function evalCommand(
  file: ByteString,
  words: readonly ByteString[],
  environment: CliEnvironment,
): ByteString[] {
  const script = environment.readFile(file);
  if (script === null) throw new CliRefusal(`Can't open file '${file}': No such file or directory`);
  const keys = words.includes(',') ? words.indexOf(',') : words.length;
  return ['EVAL', script, String(keys), ...words.toSpliced(keys, 1)];
}

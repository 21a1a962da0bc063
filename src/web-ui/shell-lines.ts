/** The lines of the Shell: sends each command, and records its reply when it comes. */
import { signal } from '@preact/signals';
import { printsPlainText } from '../server/resp/plain-text-commands.js';
import { replyText, splitWords } from './reply-text.js';
import { dataSource, refresh } from './store.js';

export interface ShellLine {
  readonly id: number;
  readonly node: string;
  readonly input: string;
  /** Null while the command waits. */
  readonly reply: { readonly text: string; readonly isError: boolean } | null;
  /** Stops waiting for the reply. */
  cancel(): void;
}

const MAX_LINES = 200;
const CANCELLED_EARLY = 'Cancelled before it was sent.';
const CANCELLED_LATE = 'Cancelled by closing the connection. The node may still run the command.';

export const shellLines = signal<readonly ShellLine[]>([]);

/**
 * The end of each node's queue of commands. They wait here, because a browser opens only six connections to a
 * server, and waiting requests would leave none for the rest of the page.
 */
const queues = new Map<string, Promise<void>>();

/** Shows a line at once, and sends its command when the node has answered the earlier ones. */
export function submitShellLine(node: string, input: string, follow: boolean): void {
  const id = (shellLines.value.at(-1)?.id ?? 0) + 1;
  const caller = new AbortController();
  let isSent = false;
  const finish = (text: string, isError: boolean): void => {
    shellLines.value = shellLines.value.map((line) =>
      line.id === id && line.reply === null ? { ...line, reply: { text, isError } } : line,
    );
  };
  const cancel = (): void => {
    finish(isSent ? CANCELLED_LATE : CANCELLED_EARLY, true);
    caller.abort();
  };
  const send = async (): Promise<void> => {
    if (caller.signal.aborted) return;
    isSent = true;
    try {
      const words = splitWords(input);
      const params = { node, args: words.map((word) => ({ $bytes: btoa(word) })), follow };
      const reply = await dataSource.value?.call('commandBuffer', params, caller.signal);
      finish(replyText(reply, printsPlainText(words)), false);
    } catch (error) {
      finish((error as Error).message, true);
    }
    void refresh();
  };
  // A waiting line is never dropped, because only its button can free the node's queue.
  const kept = shellLines.value.filter((line) => line.reply === null || line.id > id - MAX_LINES);
  shellLines.value = [...kept, { id, node, input, reply: null, cancel }];
  queues.set(node, Promise.resolve(queues.get(node)).then(send));
}

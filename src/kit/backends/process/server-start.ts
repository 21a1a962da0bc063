/** Waits until a server that was started accepts commands. */
import { realNowMs } from '../../../runtime/natives.js';
import { sleepInRealTime, withRealTimeout } from './real-time.js';
import type { CommandConnection, ServerReply } from './server-commands.js';
import type { ServerRunner } from './server-runner.js';

const RETRY_MS = 10;
/** How often the process is checked while a reply is awaited: another program on its port may never send one. */
const CHECK_MS = 100;
/** How long after writing its pid file a server has either bound its port or exited. */
const BIND_MS = 1000;

interface Answer {
  readonly reply: ServerReply;
  readonly isOwn: boolean;
}

/** Checks that tell the server that we started from an unrelated server on the same port. */
interface ServerProof {
  /** Whether the server that replies is the one that we started. */
  isOwn(): Promise<boolean>;
  hasPidFile(): boolean;
}

/**
 * Waits until the server accepts commands.
 * @param acceptsLoading whether a server that is still loading its data counts as started.
 * @param proof checks that the reply is from the server that we started. By default any server counts.
 * @returns why the server did not start; null if it did.
 */
export async function untilServing(
  runner: Pick<ServerRunner, 'startLimitMs' | 'problem'>,
  control: CommandConnection,
  acceptsLoading: boolean,
  proof?: ServerProof,
): Promise<string | null> {
  const ask = async (): Promise<Answer> => {
    const [reply, isOwn] = await Promise.all([control.run('PING'), proof?.isOwn() ?? true]);
    return { reply, isOwn };
  };
  let question: Promise<Answer | Error> | null = null;
  let boundAtMs = Number.POSITIVE_INFINITY;
  for (let endMs = realNowMs() + runner.startLimitMs; ; await sleepInRealTime(RETRY_MS)) {
    let reason = `no reply within ${runner.startLimitMs / 1000} s`;
    question ??= ask().catch((error: Error) => error);
    const answer: Answer | Error | undefined = await withRealTimeout(CHECK_MS, question);
    if (answer !== undefined) question = null;
    const problem = runner.problem?.() ?? null;
    if (problem !== null) return problem;
    if (answer !== undefined && 'message' in answer) reason = answer.message;
    else if (answer?.isOwn === false) {
      // A server that refuses our login cannot be identified, so it may still be ours. Report the refusal
      // only after our server has had time to bind its port.
      const refusal = accessProblem(answer.reply, control);
      if (proof?.hasPidFile() === true) boundAtMs = Math.min(boundAtMs, realNowMs());
      if (refusal !== null && realNowMs() > boundAtMs + BIND_MS) return refusal;
      reason = refusal ?? 'the server that replies on its port is not the process that was started';
    } else if (answer !== undefined) {
      if (acceptsLoading || !isLoading(answer.reply)) return accessProblem(answer.reply, control);
      endMs = realNowMs() + runner.startLimitMs;
    }
    if (realNowMs() >= endMs) return reason;
  }
}

function accessProblem(reply: ServerReply, { loginError }: CommandConnection): string | null {
  return reply instanceof Error && /^(?:NOAUTH|NOPERM|DENIED)/.test(reply.message)
    ? (loginError ?? reply).message
    : null;
}

/**
 * Waits for the slow load to end and removes the delay, so that later loads from the master run at full
 * speed.
 */
export async function endSlowLoading(control: CommandConnection): Promise<void> {
  while (isLoading(await control.run('PING'))) await sleepInRealTime(2 * RETRY_MS);
  await control.run('CONFIG', 'SET', 'key-load-delay', '0');
}

function isLoading(reply: ServerReply | undefined): boolean {
  return reply instanceof Error && reply.message.startsWith('LOADING');
}

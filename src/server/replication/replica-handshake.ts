/** The replica's side of the handshake, up to the reply to PSYNC (syncWithMaster in replication.c). */
import type { ByteString } from '../resp/byte-string.js';
import { encodeRequest } from '../resp/request-encoder.js';
import {
  acceptsPingAnswer,
  type HandshakeStep,
  handshakeSteps,
  PING,
  type PsyncAnswer,
  parsePsyncAnswer,
} from './handshake.js';
import { LineBuffer } from './line-buffer.js';
import type { ReplicationHost } from './replication-host.js';

const MAX_LINE = 255;
const REFUSALS = ['-NOPERM', '-NOAUTH'];
/** A reply line must be complete within this many seconds (repl_syncio_timeout). */
const MAX_LINE_SECONDS = 5;

/** The position in a replication stream from which PSYNC can continue. */
export interface StreamPosition {
  readonly replicationId: string;
  readonly offset: number;
}

export interface HandshakeHandlers {
  /** Called for each complete reply line. */
  onLine(): void;
  write(bytes: ByteString): void;
  /** The master rejected our credentials or permissions, so retrying will not help. */
  onRefused(answer: ByteString): void;
  onFailure(why: string): void;
  /** The handshake is complete. */
  onPsyncAnswer(answer: PsyncAnswer): void;
  positionToContinue(): StreamPosition | null;
  /** Send PSYNC FAILOVER, which asks the other node to take over as master. */
  isFailover(): boolean;
}

export class ReplicaHandshake {
  readonly #host: ReplicationHost;
  readonly #handlers: HandshakeHandlers;
  readonly #lines = new LineBuffer(MAX_LINE);
  /** The steps that await a reply. It is null until the reply to PING, and empty after PSYNC was sent. */
  #expected: HandshakeStep[] | null = null;
  #isOver = false;
  /** Unix ms at which the current line began. */
  #lineBeganAtMs = 0;

  constructor(host: ReplicationHost, handlers: HandshakeHandlers) {
    this.#host = host;
    this.#handlers = handlers;
  }

  get awaitsPsyncAnswer(): boolean {
    return this.#expected?.length === 0;
  }

  /** An incomplete line has exceeded repl_syncio_timeout. */
  get isStuck(): boolean {
    return (
      this.#lines.isWithinLine && this.#host.clock.nowMs() - this.#lineBeganAtMs > MAX_LINE_SECONDS * 1000
    );
  }

  shiftTime(byMs: number): void {
    this.#lineBeganAtMs += byMs;
  }

  start(): void {
    this.#handlers.write(PING);
  }

  push(chunk: Uint8Array): void {
    if (!this.#lines.isWithinLine) this.#lineBeganAtMs = this.#host.clock.nowMs();
    this.#lines.push(chunk);
    while (!this.#isOver) {
      const line = this.#lines.next();
      if (line === null) return;
      this.#lineBeganAtMs = this.#host.clock.nowMs();
      this.#handlers.onLine();
      if (this.#expected === null) this.#onPingAnswer(line);
      else if (this.#expected.length > 0) this.#onStepAnswer(line);
      // The master sends empty lines until it knows the answer, to keep the connection alive.
      else if (line !== '') this.#onPsyncAnswer(line);
    }
  }

  /** The bytes received after the reply to PSYNC. */
  takeRest(): Uint8Array {
    return this.#lines.takeRest();
  }

  #onPingAnswer(line: ByteString): void {
    if (!acceptsPingAnswer(line)) {
      this.#fail(`Error reply to PING from master: '${line}'`);
      return;
    }
    this.#host.log('notice', 'Master replied to PING, replication can continue...');
    this.#expected = handshakeSteps(this.#host);
    for (const step of this.#expected) this.#handlers.write(step.request);
  }

  #onStepAnswer(line: ByteString): void {
    const step = this.#expected?.shift();
    if (step === undefined) return;
    if (line.startsWith('-')) {
      if (step.name === 'auth') {
        this.#handlers.onRefused(line);
        this.#fail(`Unable to AUTH to MASTER: ${line}`);
        return;
      }
      this.#host.log('notice', `(Non critical) Master does not understand REPLCONF ${step.name}: ${line}`);
    }
    if (this.awaitsPsyncAnswer) this.#sendPsync();
  }

  #sendPsync(): void {
    const position = this.#handlers.positionToContinue();
    let request = ['PSYNC', '?', '-1'];
    if (position === null) {
      this.#host.log('notice', 'Partial resynchronization not possible (no cached master)');
    } else {
      const { offset, replicationId } = position;
      request = ['PSYNC', replicationId, String(offset + 1)];
      this.#host.log(
        'notice',
        `Trying a partial resynchronization (request ${replicationId}:${offset + 1}).`,
      );
    }
    if (this.#handlers.isFailover()) request.push('FAILOVER');
    this.#handlers.write(encodeRequest(request));
  }

  #onPsyncAnswer(line: ByteString): void {
    this.#isOver = true;
    const answer = parsePsyncAnswer(line);
    const { log } = this.#host;
    if (answer.kind === 'continue') {
      log('notice', 'Successful partial resynchronization with master.');
    } else if (answer.kind === 'try-later') {
      log('notice', `Master is currently unable to PSYNC but should be in the future: ${line}`);
    } else if (answer.kind === 'not-supported') {
      if (REFUSALS.some((start) => line.startsWith(start))) this.#handlers.onRefused(line);
      if (answer.isError) {
        log('notice', `Master does not support PSYNC or is in error state (reply: ${line})`);
      } else {
        log('warning', `Unexpected reply to PSYNC from master: ${line}`);
      }
    } else if (answer.offset < 0) {
      log('warning', 'Master replied with wrong +FULLRESYNC syntax.');
    } else {
      log('notice', `Full resync from master: ${answer.replicationId}:${answer.offset}`);
    }
    this.#handlers.onPsyncAnswer(answer);
  }

  #fail(why: string): void {
    this.#isOver = true;
    this.#handlers.onFailure(why);
  }
}

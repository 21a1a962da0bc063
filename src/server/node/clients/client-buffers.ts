/**
 * Models the buffer sizes that a real server would allocate for a client, and how they shrink (clientsCronResizeQueryBuffer
 * and clientsCronResizeOutputBuffer in server.c).
 */

import { initialClientSizes, queryBufferSizeFor } from '../../commands/client-memory.js';
import type { RedisVersion } from '../../releases/releases.js';

const IDLE_S = 2;
/** The query buffer shrinks only if more bytes than this are unused. */
const WORTH_SHRINKING = 4096;
/** A query buffer larger than this shrinks to its recent peak, if that is under half its size. */
const RESIZE_THRESHOLD = 32 * 1024;

export interface BufferPolicy {
  /** Set by DEBUG REPLYBUFFER RESIZING. */
  readonly resizesReplies: boolean;
  /** Set by DEBUG REPLYBUFFER PEAK-RESET-TIME. If negative, the peak is never reset. */
  readonly peakResetMs: number;
}

/** How the reply buffer was resized, if at all. */
export type BufferResize = 'shrunk' | 'expanded' | null;

export class ClientBuffers {
  replyRoom: number;
  replyPeak: number;
  queryRoom = 0;
  /** The cron sets this when the buffers cannot shrink further. Any input or output clears it. */
  areSettled = false;
  #queryPeak = 0;
  /** Starts at 0, so that the first cron run resets the peak. */
  #peakResetAtMs = 0;
  readonly #version: RedisVersion;

  constructor(version: RedisVersion) {
    this.#version = version;
    this.replyRoom = initialClientSizes(version).reply;
    this.replyPeak = this.replyRoom;
  }

  /** For reset(): restores a new connection's buffer sizes. @param queryBytes unprocessed input. */
  restart(queryBytes: number): void {
    this.replyRoom = initialClientSizes(this.#version).reply;
    this.replyPeak = this.replyRoom;
    this.queryRoom = 0;
    this.#queryPeak = 0;
    this.#peakResetAtMs = 0;
    this.onInput(queryBytes);
  }

  /** @param bytes the current length of the query buffer. */
  onInput(bytes: number): void {
    this.areSettled = false;
    if (bytes > this.#queryPeak) this.#queryPeak = bytes;
    const needed = queryBufferSizeFor(bytes, this.#version);
    if (needed > this.queryRoom) this.queryRoom = needed;
  }

  /** @param bytes the size of the replies waiting to be written. */
  onOutput(bytes: number): void {
    this.areSettled = false;
    const inBuffer = Math.min(bytes, this.replyRoom);
    if (inBuffer > this.replyPeak) this.replyPeak = inBuffer;
  }

  /** @param idleS seconds since the last request. @param queryBytes unprocessed input. */
  cron(nowMs: number, idleS: number, queryBytes: number, policy: BufferPolicy): BufferResize {
    if (this.queryRoom - queryBytes > WORTH_SHRINKING) {
      if (idleS > IDLE_S) this.queryRoom = queryBytes;
      else if (this.queryRoom > RESIZE_THRESHOLD && this.queryRoom / 2 > this.#queryPeak) {
        this.queryRoom = Math.max(queryBytes, this.#queryPeak);
      }
    }
    this.#queryPeak = queryBytes;
    return policy.resizesReplies ? this.#resizeReplies(nowMs, policy) : null;
  }

  #resizeReplies(nowMs: number, policy: BufferPolicy): BufferResize {
    const { reply, smallestReply } = initialClientSizes(this.#version);
    const room = this.replyRoom;
    let resized: BufferResize = null;
    if (Math.floor(room / 2) >= smallestReply - ROUNDING && this.replyPeak < Math.floor(room / 2)) {
      this.replyRoom = Math.max(smallestReply, this.replyPeak + 1);
      resized = 'shrunk';
    } else if (room * 2 < reply * 2 && this.replyPeak === room) {
      this.replyRoom = Math.min(reply, room * 2);
      resized = 'expanded';
    }
    this.resetPeakIfDue(nowMs, policy);
    return resized;
  }

  /** Resets the reply buffer's peak, the only cron work that settled buffers need. */
  resetPeakIfDue(nowMs: number, { resizesReplies, peakResetMs }: BufferPolicy): void {
    if (!resizesReplies || peakResetMs < 0 || nowMs - this.#peakResetAtMs < peakResetMs) return;
    this.replyPeak = 0;
    this.#peakResetAtMs = nowMs;
  }
}

/** The smallest reply buffer is allocated with up to this many spare bytes. */
const ROUNDING = 8;

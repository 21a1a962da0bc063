/** What this folder needs from a clock that skips time. ApplicationClock, in virtual-time/, explains each member. */
export interface SkippingClock {
  readonly dateMs: number;
  readonly monotonicMs: number;
  readonly skippedMs: number;
  readonly stoppedMs: number;
  readonly keepsRealTime: boolean;
  ignoresRealTime: boolean;
  wasDateRead: boolean;
  syncWithRealTime(): void;
  keepRealTime(isKept: boolean): void;
  leaveRealTime(): void;
  waitUntil(monotonicMs: number): void;
  stop(): (durationMs: number) => void;
}

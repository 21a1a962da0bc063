/**
 * An experiment repeats a failed run with one suspected cause removed, to see whether it still fails. It is
 * plain data: the rules of a diagnosis describe it, and run/effect-undoer.ts carries it out.
 */
import type { ReplyFrame } from '../server/resp/reply-decoder.js';
import type { CommandId, FaultSchedule, PlannedFault } from './schedule.js';

/**
 * One effect of a fault that is undone in a rerun, to test whether that effect caused the failure. A string
 * in `at` identifies a command, and is the value of its `Exchange.place`.
 */
export type UndoneEffect =
  /**
   * Skips a command, so the node never sees it. The client gets the reply of the failed run, unless the fault
   * drops it.
   */
  | { readonly kind: 'effect'; readonly at: string; readonly reply: ReplyFrame }
  /**
   * Restores an expired or lost key just before the command `at`, with a TTL of at least `ms`. `at` is null
   * for a command after withFaults(), and the key's `pattern` is empty if its name is random.
   */
  | {
      readonly kind: 'missing-key';
      readonly at: string | null;
      readonly pattern: string;
      readonly ms: number;
    }
  /** Delays a SENTINEL FAILOVER until withFaults() settles, so that no command runs on the old primary. */
  | { readonly kind: 'old-primary' }
  /** Lets the node of an `empty-restart` fault keep its data. */
  | { readonly kind: 'lost-data' }
  /** Keeps connections open during an outage if they are blocked or subscribed with this command. */
  | { readonly kind: 'lost-wait'; readonly signature: string }
  /** Prevents NOSCRIPT for these scripts: once one node has had a script, every node gets it. */
  | { readonly kind: 'missing-script'; readonly scripts: readonly string[] }
  /**
   * Forces the commands with these signatures to run in this order, by delaying each for at most `ms`. With
   * `mayPass`, commands are also reordered within one connection.
   */
  | {
      readonly kind: 'order';
      readonly signatures: readonly string[];
      readonly ms: number;
      readonly mayPass: boolean;
    }
  /** Holds back all commands while a `slow-task` fault delays a task, for at most `ms`. */
  | { readonly kind: 'overtaking'; readonly ms: number }
  /** Replicates the write of a `lost-write` fault before its master dies. */
  | { readonly kind: 'lost-write' }
  /**
   * Prevents the loss of a Pub/Sub message: it is delivered before the connection closes, or its PUBLISH
   * waits until the subscribers are back, including one of `channel`.
   */
  | { readonly kind: 'lost-message'; readonly at: string; readonly channel?: string | undefined }
  /** Delivers a command's reply, and those to the rest of its pipeline, before the connection closes. */
  | { readonly kind: 'lost-reply'; readonly at: string }
  /**
   * Inserts the SELECT that a client left out after a reconnect, so that the new connection uses the database
   * of the closed one. `signature` is a hash of the command before which the SELECT is inserted.
   */
  | { readonly kind: 'lost-select'; readonly signature: string }
  /** A milder fault replaces the fault at this command. If `milder` is null, the fault is left out. */
  | { readonly kind: 'fault'; readonly at: CommandId; readonly milder: PlannedFault | null };

export interface Experiment {
  readonly removals: readonly UndoneEffect[];
  /** The text that completes the sentence "The scenario passes if ..." in a finding. */
  readonly condition: string;
  /**
   * The changes for an extra rerun that tells a race from a mere delay, used instead of `removals`. That
   * rerun keeps the fault's whole delay, but restores the order of commands. If it fails, the delay was the
   * cause.
   */
  readonly control?: readonly UndoneEffect[];
  /**
   * The changes for a second rerun that tests the same suspected cause in a different way. If the second
   * rerun fails, the cause is ruled out. This is needed where `removals` has a side effect: concurrent
   * clients see a write later.
   */
  readonly crossCheck?: readonly UndoneEffect[] | undefined;
}

export function withMilderFaults(schedule: FaultSchedule, removals: readonly UndoneEffect[]): FaultSchedule {
  const faults = schedule.faults.flatMap((fault) => {
    const removal = removals.find((one) => one.kind === 'fault' && one.at === fault.at);
    return removal?.kind === 'fault' ? (removal.milder ?? []) : fault;
  });
  return { ...schedule, faults };
}

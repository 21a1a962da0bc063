/**
 * An experiment repeats a failed run with one suspected cause removed, to see whether it still fails. It is
 * plain data: the rules of a diagnosis describe it, and run/remover.ts carries it out.
 */
import type { ReplyFrame } from '../../server/resp/reply-decoder.js';
import type { CommandId, PlannedFault, Schedule } from './schedule.js';

/** One effect of a fault that an experiment undoes. A string in `at` is the `place` of a command. */
export type Removal =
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
  /** A new connection that sends this command without a SELECT gets the database of the connection that has closed. */
  | { readonly kind: 'lost-select'; readonly signature: string }
  /** A milder fault replaces the fault at this command. If `milder` is null, the fault is left out. */
  | { readonly kind: 'fault'; readonly at: CommandId; readonly milder: PlannedFault | null };

export interface Experiment {
  readonly removals: readonly Removal[];
  /** The text that completes the sentence "The scenario passes if ..." in a finding. */
  readonly condition: string;
  /**
   * Replaces `removals` in a control run that restores the order of commands, but keeps the fault's whole
   * delay. If that run fails, the cause was the delay and not the order.
   */
  readonly control?: readonly Removal[];
  /**
   * The changes for a second run that confirms the experiment. It is needed where `removals` also delays when
   * other clients see a write. If this run fails, the suspected cause is wrong.
   */
  readonly crossCheck?: readonly Removal[] | undefined;
}

export function withMilderFaults(schedule: Schedule, removals: readonly Removal[]): Schedule {
  const faults = schedule.faults.flatMap((fault) => {
    const removal = removals.find((one) => one.kind === 'fault' && one.at === fault.at);
    return removal?.kind === 'fault' ? (removal.milder ?? []) : fault;
  });
  return { ...schedule, faults };
}

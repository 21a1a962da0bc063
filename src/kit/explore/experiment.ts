/**
 * An experiment repeats a failed run with one suspected cause removed, to see whether it still fails. It is
 * plain data: the rules of a diagnosis describe it, and run/remover.ts carries it out.
 */
import type { ReplyFrame } from '../../server/resp/reply-decoder.js';
import type { CommandId, PlannedFault, Schedule } from './schedule.js';

/** One effect of a fault that an experiment undoes. A string in `at` is the `place` of a command. */
export type Removal =
  /** The node never sees the command. The client gets the reply of the failed run, if the fault lets it through. */
  | { readonly kind: 'effect'; readonly at: string; readonly reply: ReplyFrame }
  /**
   * A key that expired or was lost is restored for the command, and then lives for at least `ms`. `at` is
   * null after withFaults(), and `pattern` is empty for a random key.
   */
  | {
      readonly kind: 'missing-key';
      readonly at: string | null;
      readonly pattern: string;
      readonly ms: number;
    }
  /** A SENTINEL FAILOVER waits until withFaults() settles, so no command runs on the old primary. */
  | { readonly kind: 'old-primary' }
  /** The node of an `empty-restart` returns with its data. */
  | { readonly kind: 'lost-data' }
  /** An outage does not close the connections that are blocked or subscribed with this command. */
  | { readonly kind: 'lost-wait'; readonly signature: string }
  /** Once a node has had one of these scripts, every node has it. */
  | { readonly kind: 'missing-script'; readonly scripts: readonly string[] }
  /**
   * Commands with these signatures run in this order. None waits longer than `ms` for its turn. With
   * `mayPass`, they share a connection, so one can run before those that were sent ahead of it.
   */
  | {
      readonly kind: 'order';
      readonly signatures: readonly string[];
      readonly ms: number;
      readonly mayPass: boolean;
    }
  /** No command runs while a `slow-task` fault delays a task, for at most `ms`. */
  | { readonly kind: 'overtaking'; readonly ms: number }
  /** The write of a `lost-write` is replicated before its master dies. */
  | { readonly kind: 'lost-write' }
  /**
   * This message reaches its subscriber before the connection closes, or this PUBLISH waits for the
   * subscribers to return. One of them must subscribe to `channel`.
   */
  | { readonly kind: 'lost-message'; readonly at: string; readonly channel?: string | undefined }
  /** This reply, and those to the rest of its pipeline, arrive before the connection closes. */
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
   * The removals for a control run that keeps the whole delay, where `removals` would shorten it. If that run
   * fails with the commands in their usual order, the delay was the cause, not the order.
   */
  readonly control?: readonly Removal[];
  /**
   * The removals for a second run, where `removals` would also hide a write from other clients for a while.
   * This run keeps the write visible. If it still fails, the failure has another cause.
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

/** Events as JSON, each with its line of the timeline. */

import type { ClusterLogEntry } from '../../api/types/events.js';
import { describeEvent } from '../components/events/timeline.js';
import type { Deployment } from '../topologies/deployment.js';

export interface ApiEvent {
  /** The event's sequence number in its cluster, counted from 1. */
  readonly number: number;
  readonly atMs: number;
  readonly node: string;
  readonly kind: string;
  readonly text: string;
  readonly event: ClusterLogEntry['event'];
}

export function apiEvent(
  cluster: Deployment,
  { atMs, node, event }: ClusterLogEntry,
  number: number,
): ApiEvent {
  return {
    number,
    atMs,
    node,
    kind: event.kind,
    text: describeEvent(event, cluster.kit.names.nameOfId),
    event,
  };
}

/** What a method of the control protocol is: declared once, for shared clusters, the HTTP API, its description and the command line. */

import { checkOptions } from '../../base/arguments.js';
import type { Cluster } from '../../topologies/cluster/cluster.js';
import type { Handles } from './handles.js';
import type { Takes } from './schemas.js';

/** Parameters by name, decoded and not checked: the methods of the cluster check what they are given. */
// biome-ignore lint/suspicious/noExplicitAny: whatever the client sent.
export type Params = Readonly<Record<string, any>>;

/** What a call comes with. */
export interface CallContext {
  readonly cluster: Cluster;
  readonly handles: Handles;
  /** True when the nodes are not what the client was last told. */
  hasNews(): boolean;
}

export interface Method {
  /** It disturbs nobody: others may call it while somebody has the cluster for himself. */
  readonly reads: boolean;
  /** It changes nothing at all: it can be asked by GET. */
  readonly isSafe: boolean;
  /** What it does and gives, in a sentence or two for people who see nothing but this. */
  readonly says: string;
  readonly takes: Takes;
  /** It keeps the copy of another process up to date: of no use to anybody else. */
  readonly isForCopies: boolean;
  run(context: CallContext, params: Params): unknown;
}

type Run = (context: CallContext, params: Params) => unknown;

export const reads = (says: string, takes: Takes, run: Run): Method => ({
  reads: true,
  isSafe: true,
  isForCopies: false,
  says,
  takes,
  run,
});
export const acts = (says: string, takes: Takes, run: Run): Method => ({
  ...reads(says, takes, run),
  reads: false,
  isSafe: false,
});
/** Ends what is the caller's own. */
export const ends = (says: string, takes: Takes, run: Run): Method => ({
  ...reads(says, takes, run),
  isSafe: false,
});
export const forCopies = (method: Method): Method => ({ ...method, isForCopies: true });

/** Checks names where the cluster does not. */
export function only(call: string, params: Params, names: readonly string[]): Params {
  checkOptions(call, params, names);
  return params;
}

/** Refuses what a backend cannot do or may not do, and suggests what to do instead. */

import { RedisTestClusterError } from '../base/error.js';
import type { BackendAbilities, BackendKind, Capability } from './capabilities.js';
import type { Requirements } from './method.js';

/** The error prefix of a command that must not reach an attached cluster. */
export const NOT_ALLOWED = 'NOTALLOWED';

const BACKENDS: Readonly<Record<BackendKind, string>> = {
  'built-in': 'built-in nodes',
  process: 'real servers',
  container: 'real servers in a container',
  attached: 'an attached cluster',
};

const REMEDIES: Readonly<Record<Capability, string>> = {
  'virtual-time':
    'Their clock cannot be stopped or stepped. Use waitFor(), or skip the test unless cluster.hasVirtualTime.',
  hostnames:
    "They ask the real DNS, and keep their own addresses and certificates. Start with engine: 'built-in'.",
  'node-state':
    "It needs direct access to the nodes' memory. Use commands instead, or start with engine: 'built-in'.",
  'mixed-releases': 'All nodes run the release of the engine. Omit the version.',
  'node-links':
    'Traffic between the nodes does not pass through this process. Use inject() or refuseConnections() on their clients.',
  'start-nodes': 'Start the node with your orchestrator. It is discovered automatically.',
  'pause-nodes':
    "Pause the node with your orchestrator, or make its clients wait with inject({ hold: 'command' }).",
};

export function missingCapabilityError(
  call: string,
  kind: BackendKind,
  capability: Capability,
): RedisTestClusterError {
  return unsupportedError(call, REMEDIES[capability], kind);
}

/** A refusal that depends on the state of real servers. Those that depend only on the call are declared in methods/. */
export function unsupportedError(
  call: string,
  remedy: string,
  kind: BackendKind = 'process',
): RedisTestClusterError {
  return new RedisTestClusterError('UNSUPPORTED', `${call}: not supported on ${BACKENDS[kind]}. ${remedy}`);
}

/** @param call appears in the message only. @throws RedisTestClusterError UNSUPPORTED, NOT_ALLOWED */
export function assertBackendSupports(
  call: string,
  { kind, capabilities, permissions }: BackendAbilities,
  { needs = [], allow = [], remedy }: Requirements,
): void {
  const lacked = needs.find((capability) => !capabilities.has(capability));
  if (lacked !== undefined) throw unsupportedError(call, remedy ?? REMEDIES[lacked], kind);
  const missing = allow.filter((permission) => permissions?.has(permission) === false);
  if (missing.length === 0) return;
  const list = missing.map((permission) => `'${permission}'`).join(', ');
  throw new RedisTestClusterError(
    'NOT_ALLOWED',
    `${call}: this would change the attached cluster. To permit it, use attachCluster(seeds, { allow: [${list}] })`,
  );
}

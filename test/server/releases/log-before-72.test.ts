// The log lines of 7.0 are derived from those of 7.2 (see serverLog in cluster.c of both).
import { expect, it } from 'vitest';
import { asLoggedBefore72 } from '../../../src/server/releases/log-before-72.js';

const ID = 'a'.repeat(40);

it.each([
  [
    'notice',
    `Marking node ${ID} () as failing (quorum reached).`,
    'notice',
    `Marking node ${ID} as failing (quorum reached).`,
  ],
  [
    'notice',
    'Starting a failover election for epoch 7.',
    'warning',
    'Starting a failover election for epoch 7.',
  ],
  [
    'notice',
    `Clear FAIL state for node ${ID} (one):replica is reachable again.`,
    'notice',
    `Clear FAIL state for node ${ID}: replica is reachable again.`,
  ],
  ['warning', 'Cluster state changed: fail', 'warning', 'Cluster state changed: fail'],
] as const)('the %s line "%s" of 7.2 becomes the %s line "%s" on 7.0', (level, text, oldLevel, oldText) => {
  expect(asLoggedBefore72({ level, text })).toEqual({ level: oldLevel, text: oldText });
});

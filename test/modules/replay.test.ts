import { describe, expect, it } from 'vitest';
import { startServer } from '../../src/index.js';
import { differences } from './replay/play.js';
import { recordedSequences, type Step } from './replay/recording.js';

/** A JSON.MERGE that fails at its second match; see docs/modules.md. */
const KNOWN_DIFFERENCE = 'json-1-225/6';

/** The recording allows for another hash function. Ours is the same, so even false positives and chunks have to agree. */
function exactIfHashed(step: Step): Step {
  return /^(BF|CF|CMS|TOPK|TDIGEST)\./i.test(String(step.cmd[0])) ? { ...step, loose: undefined } : step;
}

describe('replies recorded from Redis 8.8', () => {
  it.each(['json', 'bloom'] as const)(
    'the %s module gives the same replies',
    { timeout: 300_000 },
    async (name) => {
      await using server = await startServer({ version: '8.8', modules: [name] });
      const sequences = recordedSequences(`${name}.jsonl.gz`);
      const found: { id: string }[] = [];
      for (const sequence of sequences)
        found.push(
          ...(await differences(server.url, { ...sequence, steps: sequence.steps.map(exactIfHashed) })),
        );
      expect(sequences.length).toBeGreaterThan(0);
      expect(found.filter(({ id }) => id !== KNOWN_DIFFERENCE)).toEqual([]);
    },
  );
});

/** The method that runs the user's requests through an outage. */
import * as v from 'valibot';
import { drills } from '../drill-names.js';
import type { Methods } from '../method.js';
import { callback, duration, node, oneOf, optional } from '../schema.js';

export const DRILL_METHODS = {
  drill: {
    summary: 'Repeats a request before, during and after an outage, and fails unless the code recovers.',
    params: () => ({ name: v.union([oneOf(...drills.cluster), callback()]), request: callback() }),
    options: () => ({
      node: optional(node(), 'The node to hit. Default: the one that got most commands of the first calls.'),
      every: optional(duration(), 'The time between the starts of two calls. Default 1s.'),
      within: optional(
        duration(),
        'How long the code may take to recover once the nodes are ok. Default 60s.',
      ),
    }),
    result: () => v.unknown(),
    only: 'process',
    needs: ['start-nodes', 'pause-nodes'],
    remedy: 'A drill kills and freezes nodes. Start real servers for it with the option engine.',
    cases: [
      {
        label: "'host-loss'",
        when: ({ name }) => name === 'host-loss',
        needs: ['node-links'],
        remedy: "Their packets cannot be dropped. Use 'freeze', or an engine that is a local program.",
      },
    ],
  },
} as const satisfies Methods;

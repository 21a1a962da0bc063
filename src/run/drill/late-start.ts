/** The outage `late-start`, in which the application starts while Redis is away. */

import { OUTAGES, type Outage } from '../../drills/outages.js';
import type { Application } from './application.js';

export const LATE_START_ADVICE =
  'The application has started while Redis was away. Retry the first connection and what follows it, such as a subscription, or let the command exit so that a supervisor starts it again.';

/**
 * It replaces a healthy start, so the drill knows which uses the new one must have. The nodes go down first, or the old
 * start could end a subscription, which then would not be expected back.
 * @param bootMs how long the healthy start took. Redis stays away for that much longer, so that a slow start meets the outage too.
 */
export function lateStart(application: Application, bootMs: number): Outage {
  return {
    description: 'and all other data nodes were down while the application started',
    reach: 'all',
    happensOnce: true,
    async cause(context) {
      const sleep = async (downtimeMs: number): Promise<void> => {
        await application.stop();
        application.isWaitingForRedis = true;
        await application.start();
        await context.sleep(bootMs + downtimeMs);
      };
      await OUTAGES['restart-all'].cause({ ...context, sleep });
      application.isWaitingForRedis = false;
    },
  };
}

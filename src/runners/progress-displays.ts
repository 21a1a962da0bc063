/**
 * Recognises the intervals with which Jest and vitest redraw their progress. It is separate from the
 * adapters, because every process under `run` loads it.
 */
import type { CallSites } from '../runtime/call-sites.js';

const FILES = /[\\/]node_modules[\\/](@jest[\\/]reporters|vitest[\\/]dist)[\\/]/;
const CLASSES = /^(Status|SummaryReporter|WindowRenderer)$/;

/**
 * Whether an interval redraws a runner's progress display.
 * @param sites the callers of setInterval().
 */
export function isProgressDisplay(sites: CallSites): boolean {
  return sites.some((site) => FILES.test(site.getFileName() ?? '') && CLASSES.test(site.getTypeName() ?? ''));
}

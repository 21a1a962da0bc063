/** The intervals with which Jest and vitest redraw their progress. Every process under `run` loads this, but not the adapters. */
import type { CallSites } from '../runtime/call-sites.js';

const FILES = /[\\/]node_modules[\\/](@jest[\\/]reporters|vitest[\\/]dist)[\\/]/;
const CLASSES = /^(Status|SummaryReporter|WindowRenderer)$/;

/** @param sites the callers of setInterval(). */
export function isProgressDisplay(sites: CallSites): boolean {
  return sites.some((site) => FILES.test(site.getFileName() ?? '') && CLASSES.test(site.getTypeName() ?? ''));
}

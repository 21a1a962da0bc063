/** Holds back the warnings about a slow clock. A slow test is still correct, so they are printed only if it fails. */
import { warn } from '../../../runtime/warning.js';

/** The topics that this process has already warned of. */
const printed = new Set<string>();

export class SpeedWarnings {
  /** The texts for the present test, by topic. */
  readonly held = new Map<string, string>();

  add(topic: string, describe: () => string): void {
    if (!printed.has(topic) && !this.held.has(topic)) this.held.set(topic, describe());
  }

  /** Call it when a test or an inVirtualTime() call has failed or timed out. */
  print(): void {
    for (const [topic, text] of this.held) {
      printed.add(topic);
      warn(text);
    }
    this.held.clear();
  }
}

/** Hands the functions of a drill's script, which run in another process, to the command that waits for them. */

import type { Kit } from '../components/kit.js';

/** Each function is called back in the script's process. */
export type ScriptOffer = Readonly<
  Record<
    'load' | 'setup' | 'call' | 'check' | 'outage' | 'disconnect',
    (...args: unknown[]) => Promise<unknown>
  >
>;

export const scriptReceivers = new WeakMap<Kit, (offer: ScriptOffer) => void>();

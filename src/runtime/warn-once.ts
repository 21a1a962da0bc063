import { perThread, threadGlobals } from './thread.js';
import { warn } from './warning.js';

/** What a user can do about code that the setup entry comes too late for. */
export const USE_RUN_ADVICE =
  'To cover every process from its start, use "npx redis-test-cluster run -- npm test" in place of the setup entry.';

const given = perThread('warnings', (realm) => new realm.Set<string>());

export const warningListeners = perThread(
  'warning listeners',
  (realm) => new realm.Set<(message: string, topic: string) => void>(),
);

/** Warns once in a thread. @param topic default: the message. */
export function warnOnce(message: string, topic = message): void {
  if (given.has(topic)) return;
  given.add(topic);
  for (const listener of warningListeners) listener(message, topic);
  warn(message, threadGlobals.process);
}

/** What hooks, fixtures, the setup entry and shared nodes ask for between two tests. components/lifecycle/between-tests carries it out. */
export interface BetweenTestsPlan {
  /** A function repairs the nodes. It has seen them before the test, so it can undo only what the test has done. */
  readonly nodes: 'keep' | 'reset' | (() => Promise<void>);
  /** A reset deletes or replaces the data. */
  readonly data: 'keep' | 'delete' | TestDataLoader;
  /** A reset sets the date back to the present, or to `startTime`. */
  readonly rewinds: boolean;
  /** The longest wait for clients to reconnect. */
  readonly waitMs: number;
  /** Whether `waitMs` also limits the real time, as a hook's timeout does. Otherwise only the clients' clock counts. */
  readonly limitsRealTime?: boolean;
  /** The clock of an application that may outlive the test, for which time must not run backwards. */
  readonly application?: 'real-time' | 'virtual-time';
}

/** Fills built-in nodes that have just been reset, at one instant. */
export type TestDataLoader = () => void;

/** The plan of a hook or a fixture. */
export function betweenTestsPlanOf(
  how: 'flush' | 'reset',
  waitMs: number,
  isVirtual = false,
): BetweenTestsPlan {
  return {
    nodes: how === 'reset' ? 'reset' : 'keep',
    data: 'delete',
    rewinds: how === 'reset',
    waitMs,
    limitsRealTime: true,
    application: isVirtual ? 'virtual-time' : 'real-time',
  };
}

/** How long reset() waits for clients. Mocha gives a hook two seconds. */
export const DEFAULT_CLIENT_WAIT_MS = 1000;

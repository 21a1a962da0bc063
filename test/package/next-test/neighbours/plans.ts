/** Draws what an application has besides Redis: a socket to another program, slow imports and a stream reader. */
import { type RandomChoices, randomChoicesOf } from '../draws.js';
import { type FileSetup, runnerAndEntryOf } from '../frames.js';

interface Peer {
  readonly protocol: 'postgres' | 'unknown';
  readonly queriedIn: 'beforeAll' | 'beforeEach' | 'test fixture' | 'file fixture';
  /** It connects at its first query, as a pool does. Otherwise it connects in `beforeAll`. */
  readonly isLazy: boolean;
  readonly use: 'answered' | 'pending' | 'listening' | 'also in the test';
}

export interface NeighbourPlan {
  readonly frame: FileSetup;
  readonly peer: Peer | null;
  readonly slowImport: 'computes' | 'runs a child process' | null;
  readonly reader: { readonly library: string; readonly writer: 'client' | 'handle' } | null;
  /** Whether sleeps must be skipped or take real time. Null where the manual promises neither. */
  readonly sleeps: 'skipped' | 'real' | null;
  /** Every test checks its date, and its entry if there is a reader. */
  readonly tests: readonly ('returns' | 'sleeps')[];
}

function drawPeer({ oneOf, chance }: RandomChoices, runner: FileSetup['runner']): Peer {
  const protocol = oneOf(['postgres', 'postgres', 'unknown']);
  const fixtures = runner === 'vitest' ? (['test fixture', 'file fixture'] as const) : [];
  return {
    protocol,
    queriedIn: oneOf(['beforeAll', 'beforeEach', 'beforeEach', ...fixtures]),
    isLazy: chance(0.5),
    use: chance(0.6)
      ? 'answered'
      : oneOf(['pending', 'also in the test', protocol === 'postgres' ? 'listening' : 'pending']),
  };
}

/** Applies the rules of "Real work holds the clock" and "Use a database" in docs/time.md. */
function sleepsOf({ way, options: { virtualTime } }: FileSetup, peer: Peer | null): NeighbourPlan['sleeps'] {
  if (virtualTime === false) return 'real';
  if (peer === null) return 'skipped';
  if (virtualTime === true || virtualTime.outsidePeers === 'real-time') return 'real';
  const { protocol, queriedIn, isLazy, use } = peer;
  const isIdleDatabase = protocol === 'postgres' && use !== 'pending' && use !== 'listening';
  if (way !== 'fixture') return isIdleDatabase ? 'skipped' : 'real';

  const isQueriedInVirtualTime = queriedIn !== 'beforeAll';
  if (isIdleDatabase) return isQueriedInVirtualTime && isLazy ? 'skipped' : null;
  // Virtual time forgets a socket that only earlier tests have used, such as that of a file's fixture.
  const isKnown = isQueriedInVirtualTime && queriedIn !== 'file fixture';
  return isKnown || use === 'also in the test' ? 'real' : null;
}

export function drawNeighbourPlan(seed: number): NeighbourPlan {
  const draws = randomChoicesOf(seed);
  const { oneOf, chance, several } = draws;
  const frame: FileSetup = {
    seed,
    ...runnerAndEntryOf(seed),
    topology: oneOf(['server', 'server', 'cluster']),
    replicas: 0,
    isShuffled: chance(0.3),
    options: {
      betweenTests: oneOf(['reset', 'rollback']),
      strict: chance(0.75),
      virtualTime: chance(0.2) ? { outsidePeers: oneOf(['databases', 'real-time']) } : chance(0.9),
      ...(chance(0.15) && { startTime: Date.UTC(oneOf([2020, 2040]), 0) }),
    },
  };
  const { way } = frame;
  const peer = chance(way === 'fixture' ? 0.8 : 0.5) ? drawPeer(draws, frame.runner) : null;
  const hasReader = peer === null || chance(0.4);
  return {
    frame,
    peer,
    slowImport: chance(way === 'entry' ? 0.7 : 0.15) ? oneOf(['computes', 'runs a child process']) : null,
    reader: hasReader
      ? { library: oneOf(['ioredis', 'ioredis', 'node-redis']), writer: oneOf(['client', 'handle']) }
      : null,
    sleeps: sleepsOf(frame, peer),
    // A series of short tests leaves the virtual date behind the real one, and a skipped sleep takes it ahead.
    tests: [
      ...several(hasReader ? 6 : 0, hasReader ? 12 : 1, () => 'returns' as const),
      'sleeps',
      'sleeps',
      'returns',
    ],
  };
}

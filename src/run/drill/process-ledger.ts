/** Knows which processes of the application have ended: the command, those of a Procfile, and the jobs that they start with `&`. */

/** A process has replaced a failed one once it has run for this long, and twice as long as that one. */
const REPLACING_MS = 5000;

export interface ProcessEnd {
  /** Null for the command after `--`. */
  readonly name: string | null;
  /** Words such as "exited with 1". */
  readonly how: string;
  /** Whether it is known to have exited with 0. */
  readonly isClean: boolean;
}

interface Vacancy extends ProcessEnd {
  /** How long the process had run. */
  readonly lifeMs: number;
  /** When another of that name was started. */
  refilledMs: number | null;
}

/** Begins a sentence about it, without the article. */
export function describeEnd({ name, how }: ProcessEnd): string {
  return `${name === null ? 'command' : `process ${name}`} ${how}`;
}

export class ProcessLedger {
  /** Whether any process has failed, even if it has been replaced. */
  hasHadFailure = false;
  readonly #now: () => number;
  /** When the running processes of each name were started. */
  readonly #running = new Map<ProcessEnd['name'], number[]>();
  readonly #vacancies = new Map<ProcessEnd['name'], Vacancy>();
  #isSteady = false;

  /** @param now the time on the application's clock. */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** The processes that have ended, and whose place no other has taken. One that fails at every start stays among them. */
  get ended(): ProcessEnd[] {
    return [...this.#vacancies.values()].filter(
      ({ isClean, lifeMs, refilledMs }) =>
        refilledMs === null || (!isClean && this.#now() - refilledMs < Math.max(REPLACING_MS, 2 * lifeMs)),
    );
  }

  onStart(name: ProcessEnd['name']): void {
    const vacancy = this.#vacancies.get(name);
    if (vacancy !== undefined) vacancy.refilledMs ??= this.#now();
    this.#running.set(name, [...(this.#running.get(name) ?? []), this.#now()]);
  }

  onEnd(end: ProcessEnd): void {
    const startMs = this.#running.get(end.name)?.pop();
    if (startMs === undefined) return;
    this.hasHadFailure ||= !end.isClean;
    // A process that has run steadily has not failed at its start, so its successor need not outlive it.
    const lifeMs = this.#now() - startMs;
    this.#vacancies.set(end.name, { ...end, lifeMs: this.#isSteady ? 0 : lifeMs, refilledMs: null });
  }

  /** Call it before the first outage. It forgets the processes that have ended so far. */
  onSteady(): void {
    this.#vacancies.clear();
    this.#isSteady = true;
  }

  /** The drill has stopped all processes itself. */
  onStop(): void {
    this.#running.clear();
    this.#vacancies.clear();
  }
}

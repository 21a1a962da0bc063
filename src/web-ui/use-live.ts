/** Keeps the result of a read-only call up to date while a component is shown. */
import { computed, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { errorText } from './error-text.js';
import { createPace } from './pace.js';
import { dataSource, uiState } from './store.js';

export interface LiveResult<Result> {
  /** Undefined before the first reply, and after an error. */
  readonly result?: Result;
  readonly error?: string;
  /** The result still belongs to the previous parameters. */
  readonly isLoading: boolean;
}

const SHORTEST_REST_MS = 1000;
const LONGEST_REST_MS = 20_000;
/** A search of many keys holds up the test's process, so repeating it takes at most this share of the time. */
const LARGEST_SHARE = 0.05;

/** Changes with an outage or a failover, which must show without waiting for the next repetition. */
const health = computed(() =>
  uiState.value?.nodes.map(({ role, state, isOk }) => `${role} ${state} ${isOk}`).join(),
);

export function useLive<Result>(method: string, params: object): LiveResult<Result> {
  const request = JSON.stringify(params);
  const from = dataSource.value;
  const last = useSignal<{ request?: string; result?: Result; error?: string }>({});
  useEffect(() => {
    if (from === null) return;
    let isCurrent = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const restAfter = createPace(LARGEST_SHARE);
    const load = async (): Promise<void> => {
      const beginMs = performance.now();
      if (document.visibilityState === 'visible' || last.peek().request !== request) {
        const outcome = await from.call<Result>(method, JSON.parse(request) as object).then(
          (result) => ({ result }),
          (error: unknown) => ({ error: errorText(error) }),
        );
        if (!isCurrent) return;
        last.value = { request, ...outcome };
      }
      const restMs = restAfter(performance.now() - beginMs);
      timer = setTimeout(() => void load(), Math.min(LONGEST_REST_MS, Math.max(SHORTEST_REST_MS, restMs)));
    };
    void load();
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [from, method, request, last, health.value]);
  return { ...last.value, isLoading: last.value.request !== request };
}

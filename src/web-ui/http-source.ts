/** The cluster whose HTTP server served this page. */
import type { ApiEvent } from '../kit/report/api-event.js';
import type { DataSource } from './source.js';

export function httpSource(token: string): DataSource {
  return {
    isAlive: true,
    hasKeys: true,
    async call<T>(method: string, params: object = {}, signal?: AbortSignal): Promise<T> {
      const response = await fetch(`/v1/${method}`, {
        method: 'POST',
        headers: { Authorization: `Bearer ${token}` },
        body: JSON.stringify(params),
        signal: signal ?? null,
      }).catch((cause: unknown) => {
        throw new Error('The cluster does not answer any more: it was stopped, or its process stopped.', {
          cause,
        });
      });
      const body = (await response.json()) as T & { readonly error?: { readonly message: string } };
      if (!response.ok) throw new Error(body?.error?.message ?? `HTTP ${response.status}`);
      return body;
    },
    listen(onEvents) {
      let waiting: ApiEvent[] = [];
      const stream = new EventSource(`/v1/events?after=0&token=${encodeURIComponent(token)}`);
      stream.onmessage = ({ data }) => {
        if (waiting.length === 0) {
          // Events that arrive together are rendered together.
          setTimeout(() => {
            onEvents(waiting);
            waiting = [];
          }, 30);
        }
        waiting.push(JSON.parse(data as string) as ApiEvent);
      };
    },
  };
}

/** A cluster as it was when a test failed: all of it is in the file. */
import type { JSX } from 'preact';
import type { Recorded } from '../report/write-page.js';
import type { Source } from './source.js';

/** Longer stories are folded. */
const MOST_LINES = 12;

export function recordedIn(document: Document): Recorded | null {
  const text = document.getElementById('recorded')?.textContent;
  return text === undefined || text === null ? null : (JSON.parse(text) as Recorded);
}

export function recordedSource({ picture, events }: Recorded): Source {
  return {
    isAlive: false,
    call: <T,>(verb: string) =>
      verb === 'pictureChanges'
        ? Promise.resolve({ ...picture, number: 1, names: picture.nodes.map(({ name }) => name) } as T)
        : Promise.reject(new Error('This is a report: the cluster is gone.')),
    listen: (onEvents) => onEvents(events),
  };
}

export function Failure({ failure, repeat, playground, whyNoPlayground }: Recorded): JSX.Element {
  const [first, ...rest] = failure.split('\n');
  return (
    <section class="card" aria-label="What failed">
      <h2>{first}</h2>
      {rest.length > 0 && (
        <details open={rest.length <= MOST_LINES}>
          <summary>All that the failure says</summary>
          <pre class="story">{rest.join('\n')}</pre>
        </details>
      )}
      <div>
        <p>To have it again:</p>
        <code class="repeat">{repeat}</code>
      </div>
      {playground !== undefined && (
        <p>
          <a class="button" href={playground}>
            Run it again in the playground
          </a>
        </p>
      )}
      {whyNoPlayground !== undefined && (
        <p class="hint">{`The playground cannot run it again: ${whyNoPlayground}.`}</p>
      )}
    </section>
  );
}

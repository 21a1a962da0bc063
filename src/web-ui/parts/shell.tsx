/** A command line for any node, like redis-cli. A checkbox stands for its option -c. */

import { signal, useSignal } from '@preact/signals';
import type { JSX, TargetedKeyboardEvent } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { replyText, splitWords } from '../reply-text.js';
import { isStandalone, picture, refresh, selected, shortName, source } from '../store.js';
import { Scroll } from './scroll.js';

interface Line {
  readonly id: number;
  readonly node: string;
  readonly input: string;
  readonly output: string;
  readonly isError: boolean;
}

const MAX_LINES = 200;
const lines = signal<readonly Line[]>([]);
const followsRedirects = signal(false);

export function Shell(): JSX.Element {
  const input = useSignal('');
  const place = useSignal(0);
  const bottom = useRef<HTMLDivElement>(null);
  const nodes = picture.value?.nodes ?? [];
  const node = selected.value ?? nodes[0]?.name ?? '';
  const count = lines.value.length;
  useEffect(() => {
    if (count > 0) bottom.current?.scrollIntoView({ block: 'nearest' });
  }, [count]);

  const run = async (): Promise<void> => {
    const text = input.value.trim();
    if (text === '') return;
    input.value = '';
    place.value = 0;
    let output: string;
    let isError = false;
    try {
      const params = { node, args: splitWords(text), follow: followsRedirects.value };
      output = replyText(await source.value?.call('command', params));
    } catch (error) {
      output = (error as Error).message;
      isError = true;
    }
    const id = (lines.value.at(-1)?.id ?? 0) + 1;
    lines.value = [...lines.value, { id, node, input: text, output, isError }].slice(-MAX_LINES);
    await refresh();
  };
  /** The arrow keys step through the history. */
  const recall = (event: TargetedKeyboardEvent<HTMLInputElement>): void => {
    const step = event.key === 'ArrowUp' ? 1 : event.key === 'ArrowDown' ? -1 : 0;
    if (step === 0) return;
    event.preventDefault();
    place.value = Math.max(0, Math.min(count, place.value + step));
    input.value = place.value === 0 ? '' : (lines.value[count - place.value]?.input ?? '');
  };

  return (
    <div class="shell">
      <Scroll label="Replies">
        <div class="shell-lines" role="log">
          {lines.value.map((line) => (
            <div key={line.id}>
              <div class="prompt">{`${shortName(line.node)}> ${line.input}`}</div>
              <pre class={line.isError ? 'bad' : ''}>{line.output}</pre>
            </div>
          ))}
          <div ref={bottom} />
        </div>
      </Scroll>
      <form
        class="joined"
        onSubmit={(event) => {
          event.preventDefault();
          void run();
        }}
      >
        <select
          aria-label="Node"
          value={node}
          onChange={(event) => {
            selected.value = event.currentTarget.value;
          }}
        >
          {nodes.map(({ name }) => (
            <option key={name} value={name}>
              {shortName(name)}
            </option>
          ))}
        </select>
        <input
          aria-label="Command"
          placeholder={
            nodes.find(({ name }) => name === node)?.role === 'sentinel'
              ? 'SENTINEL MASTERS'
              : isStandalone.value
                ? 'INFO replication'
                : 'CLUSTER NODES'
          }
          autocomplete="off"
          spellcheck={false}
          value={input.value}
          onKeyDown={recall}
          onInput={(event) => {
            input.value = event.currentTarget.value;
          }}
        />
        <button type="submit" class="primary">
          Run
        </button>
      </form>
      {!isStandalone.value && (
        <label class="checkbox">
          <input
            type="checkbox"
            checked={followsRedirects.value}
            onChange={(event) => {
              followsRedirects.value = event.currentTarget.checked;
            }}
          />
          Follow MOVED and ASK redirects
        </label>
      )}
    </div>
  );
}

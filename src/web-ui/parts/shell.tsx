/** A command line for any node, like redis-cli. A checkbox stands for its option -c. */

import { signal, useSignal } from '@preact/signals';
import type { JSX, TargetedKeyboardEvent } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { type ShellLine, sessionMarks, shellLines, submitShellLine } from '../shell-lines.js';
import { isStandalone, nodeLabel, selectedNode, selectedNodeName, uiState } from '../store.js';
import { Scroll } from './scroll.js';

const followsRedirects = signal(false);

export function ShellTab(): JSX.Element {
  const input = useSignal('');
  const place = useSignal(0);
  const bottom = useRef<HTMLDivElement>(null);
  const nodes = uiState.value?.nodes ?? [];
  const node = (selectedNode.value ?? nodes[0])?.name ?? '';
  const count = shellLines.value.length;
  useEffect(() => {
    if (count > 0) bottom.current?.scrollIntoView({ block: 'nearest' });
  }, [shellLines.value]);

  const run = (): void => {
    const text = input.value.trim();
    if (text === '') return;
    input.value = '';
    place.value = 0;
    submitShellLine(node, text, followsRedirects.value);
  };
  /** The arrow keys step through the history. */
  const recall = (event: TargetedKeyboardEvent<HTMLInputElement>): void => {
    const step = event.key === 'ArrowUp' ? 1 : event.key === 'ArrowDown' ? -1 : 0;
    if (step === 0) return;
    event.preventDefault();
    place.value = Math.max(0, Math.min(count, place.value + step));
    input.value = place.value === 0 ? '' : (shellLines.value[count - place.value]?.input ?? '');
  };

  return (
    <div class="shell">
      <Scroll label="Replies">
        <div class="shell-lines" role="log">
          {shellLines.value.map((line) => (
            <div key={line.id}>
              <div class="prompt">{`${nodeLabel(line.node)}${line.marks}> ${line.input}`}</div>
              {line.reply === null ? (
                <Waiting line={line} />
              ) : (
                <pre class={line.reply.isError ? 'bad' : ''}>{line.reply.text}</pre>
              )}
            </div>
          ))}
          <div ref={bottom} />
        </div>
      </Scroll>
      <form
        class="joined"
        onSubmit={(event) => {
          event.preventDefault();
          run();
        }}
      >
        <select
          aria-label="Node"
          value={node}
          onChange={(event) => {
            selectedNodeName.value = event.currentTarget.value;
          }}
        >
          {nodes.map(({ name }) => (
            <option key={name} value={name}>
              {nodeLabel(name)}
            </option>
          ))}
        </select>
        <output aria-label="Prompt">{`${sessionMarks(node)}>`}</output>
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
          Follow MOVED and ASK redirects, except inside MULTI
        </label>
      )}
    </div>
  );
}

/** Stands in for a reply that has not come yet, and says why if the page knows. */
function Waiting({ line }: { readonly line: ShellLine }): JSX.Element {
  const isFirst = shellLines.value.find(({ node, reply }) => node === line.node && reply === null) === line;
  const isPaused = uiState.value?.nodes.find(({ name }) => name === line.node)?.state === 'paused';
  const awaited = !isFirst ? 'the earlier command' : isPaused ? 'the paused node' : 'the reply';
  return (
    <p class="waiting">
      {`Waiting for ${awaited}… `}
      <button type="button" class="link-button" onClick={line.cancel}>
        Cancel
      </button>
    </p>
  );
}

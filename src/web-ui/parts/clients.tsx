/** The connected clients and their last commands. */

import type { JSX } from 'preact';
import type { UiCommand } from '../../kit/report/ui-state.js';
import { nodeLabel, uiState } from '../store.js';
import { clockTime, sinceStart } from '../time.js';
import { Scroll } from './scroll.js';

export function ClientsTab(): JSX.Element {
  const now = uiState.value;
  const clients = now?.clients ?? [];
  return (
    <div>
      {clients.length === 0 ? (
        <p class="empty">No client is connected.</p>
      ) : (
        <ul class="clients" aria-label="Connected clients">
          {clients.map((client) => (
            <li key={`${client.node} ${client.id}`}>
              <b>{client.name || client.address}</b>
              <small>
                {client.name !== '' && ` ${client.address}`}
                {` at ${nodeLabel(client.node)}, `}
                {client.isBlocked ? 'blocked' : 'idle'} {(client.idleMs / 1000).toFixed(1)} s
              </small>
              {client.lastCommand !== '' && <code>{client.lastCommand}</code>}
            </li>
          ))}
        </ul>
      )}
      {now !== null && now.clientCount > clients.length && (
        <p class="hint">{now.clientCount - clients.length} more are connected.</p>
      )}
      <Commands />
    </div>
  );
}

/** Newest first, including those of disconnected clients. */
function Commands(): JSX.Element | null {
  const now = uiState.value;
  if (now === null || now.commands.length === 0) return null;
  return (
    <section>
      <h3>Last commands, newest first</h3>
      <Scroll label="Last commands">
        <ol class="timeline">
          {now.commands.map((command, index) => (
            <li key={index}>
              <time title={clockTime(command.atMs)}>{sinceStart(command.atMs, now.startMs)}</time>
              <b>{nodeLabel(command.node)}</b>
              <span>
                <CommandWithReply {...command} /> <small>{`from ${command.client}`}</small>
              </span>
            </li>
          ))}
        </ol>
      </Scroll>
    </section>
  );
}

/** A command and its reply. */
export function CommandWithReply({ text, reply, error }: UiCommand): JSX.Element {
  return (
    <>
      <code>{text}</code>
      {' → '}
      <samp class={error === null ? '' : 'broken'}>{reply ?? '(no reply)'}</samp>
    </>
  );
}

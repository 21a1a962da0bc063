/** Messages in flight between nodes, and the faults that hold them. */

import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { act, isAlive, isStandalone, picture, shortName } from '../store.js';
import { sinceStart } from '../time.js';
import { Scroll } from './scroll.js';
import { Choice } from './timeline.js';

const TYPES = [
  'PING',
  'PONG',
  'FAIL',
  'FAILOVER_AUTH_REQUEST',
  'FAILOVER_AUTH_ACK',
  'UPDATE',
  'MFSTART',
  'PUBLISH',
];

export function Messages(): JSX.Element {
  const now = picture.value;
  const messages = now?.messages ?? [];
  return (
    <div>
      {isAlive.value && <HoldForm />}
      {messages.length === 0 ? (
        <p class="empty">
          No messages are in flight. They arrive immediately unless a fault holds or delays them.
        </p>
      ) : (
        <Scroll label="Messages in flight">
          <table class="stacked">
            <thead>
              <tr>
                <th>Message</th>
                <th>From</th>
                <th>To</th>
                <th>Arrives</th>
                {isAlive.value && <th>Actions</th>}
              </tr>
            </thead>
            <tbody>
              {messages.map((message) => (
                <tr key={message.number} title={message.summary}>
                  <td>{message.type}</td>
                  <td data-label="From">{shortName(message.from)}</td>
                  <td data-label="To">{shortName(message.to)}</td>
                  <td data-label="Arrives">
                    {message.dueAtMs === null ? 'held' : sinceStart(message.dueAtMs, now?.startMs ?? 0)}
                  </td>
                  {isAlive.value && (
                    <td class="actions">
                      <button type="button" onClick={() => void act('deliver', { number: message.number })}>
                        Deliver
                      </button>
                      <button type="button" onClick={() => void act('drop', { number: message.number })}>
                        Drop
                      </button>
                    </td>
                  )}
                </tr>
              ))}
            </tbody>
          </table>
        </Scroll>
      )}
      {now !== null && now.messageCount > messages.length && (
        <p class="hint">{now.messageCount - messages.length} more are in flight.</p>
      )}
    </div>
  );
}

function HoldForm(): JSX.Element {
  const type = useSignal('');
  const from = useSignal('');
  const to = useSignal('');
  const by = useSignal('500ms');
  const names = (picture.value?.nodes ?? []).map(({ name }) => name);
  const filter = (): object => ({
    ...(type.value === '' ? {} : { type: type.value }),
    ...(from.value === '' ? {} : { from: from.value }),
    ...(to.value === '' ? {} : { to: to.value }),
  });
  return (
    <div class="controls filters">
      {!isStandalone.value && <Choice label="Message type" all="All messages" value={type} options={TYPES} />}
      <Choice label="From" all="from any node" value={from} options={names} />
      <Choice label="To" all="to any node" value={to} options={names} />
      <button type="button" onClick={() => void act('holdMessages', filter())}>
        Hold
      </button>
      <span class="joined">
        <input
          aria-label="Delay"
          size={6}
          value={by.value}
          onInput={(event) => {
            by.value = event.currentTarget.value;
          }}
        />
        <button type="button" onClick={() => void act('delayMessages', { by: by.value, ...filter() })}>
          Delay
        </button>
      </span>
    </div>
  );
}

/** The active faults, each with a button that ends it. */
export function Faults(): JSX.Element | null {
  const faults = picture.value?.faults ?? [];
  if (faults.length === 0) return null;
  return (
    <section class="faults" aria-label="Active faults">
      <ul>
        {faults.map((fault) => (
          <li key={fault.handle}>
            <span>
              {fault.description}
              <small> triggered {fault.hits} times</small>
            </span>
            {isAlive.value && (
              <button type="button" onClick={() => void act('dispose', { handle: fault.handle })}>
                End
              </button>
            )}
          </li>
        ))}
      </ul>
      {isAlive.value && faults.length > 1 && (
        <button type="button" onClick={() => void act('heal')}>
          Heal all
        </button>
      )}
    </section>
  );
}

/** Finds a slot, and migrates it to another master. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { slotForKey } from '../../../fixtures/keys.js';
import { countWithNoun } from '../../base/words.js';
import type { UiMigration, UiNode } from '../../kit/report/ui-state.js';
import { callAndNotify, isSourceLive, nodeLabel, uiState } from '../store.js';
import { FilterSelect } from './timeline.js';

export function FindSlot({ open }: { readonly open: (slot: number) => void }): JSX.Element {
  const asked = useSignal('');
  return (
    <form
      class="joined"
      onSubmit={(event) => {
        event.preventDefault();
        const text = asked.value.trim();
        if (text !== '') open(/^\d+$/.test(text) && Number(text) < 16_384 ? Number(text) : slotForKey(text));
      }}
    >
      <input
        aria-label="A key or a slot"
        placeholder="A key, or a slot"
        size={12}
        value={asked.value}
        onInput={(event) => {
          asked.value = event.currentTarget.value;
        }}
      />
      <button type="submit">Find slot</button>
    </form>
  );
}

function ownerOf(slot: number): UiNode | undefined {
  return uiState.value?.nodes.find(
    ({ slots, replacedBy }) =>
      replacedBy === null && slots.some(([first, last]) => slot >= first && slot <= last),
  );
}

function ownerText({ name, state }: UiNode): string {
  return state === 'running' ? nodeLabel(name) : `${nodeLabel(name)}, which is ${state}`;
}

export function FullestSlots({ open }: { readonly open: (slot: number) => void }): JSX.Element | null {
  const fullest = uiState.value?.keys.fullest ?? [];
  if (fullest.length === 0) return null;
  const most = fullest[0]?.[1] ?? 1;
  return (
    <table>
      <caption>The slots with the most keys</caption>
      <thead>
        <tr>
          <th>Slot</th>
          <th>Master</th>
          <th>Keys</th>
        </tr>
      </thead>
      <tbody>
        {fullest.map(([slot, keys]) => (
          <tr key={slot}>
            <td>
              <button type="button" class="link-button" onClick={() => open(slot)}>
                {slot}
              </button>
            </td>
            <td>{nodeLabel(ownerOf(slot)?.name ?? null)}</td>
            <td>
              <span class="bar" style={`--share: ${keys / most}`}>
                {keys}
              </span>
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

export function Slot({ slot }: { readonly slot: number }): JSX.Element {
  const target = useSignal('');
  const pauseAt = useSignal('');
  const owner = ownerOf(slot);
  const others = (uiState.value?.nodes ?? []).filter(
    (node) =>
      node.role === 'master' && node.state === 'running' && node.replacedBy === null && node !== owner,
  );
  const migration = uiState.value?.migrations.find((one) => one.slot === slot);
  const begin = (): void => {
    const params = {
      slot,
      to: target.value === '' ? others[0]?.name : target.value,
      ...(pauseAt.value === '' ? {} : { pauseAt: pauseAt.value }),
    };
    const done = pauseAt.value === '' ? 'Migrated' : 'Started and paused the migration of';
    void callAndNotify('migrateSlot', params, `${done} slot ${slot}.`);
  };
  return (
    <section class="card">
      <h2>{`Slot ${slot}: ${owner === undefined ? 'not served' : ownerText(owner)}`}</h2>
      {migration !== undefined && <p>{migrationText(migration)}</p>}
      {isSourceLive.value && others.length > 0 && (
        <div class="controls">
          <FilterSelect
            label="New master"
            all={`to ${nodeLabel(others[0]?.name ?? null)}`}
            value={target}
            options={others.slice(1).map(({ name }) => name)}
          />
          <FilterSelect
            label="Pause at"
            all="without a pause"
            value={pauseAt}
            options={['importing', 'migrating', 'node-dst', 'node-src']}
          />
          <button type="button" onClick={begin}>
            Migrate slot
          </button>
        </div>
      )}
    </section>
  );
}

/** The paused slot migrations, with their controls. */
export function PausedMigrations(): JSX.Element | null {
  const migrations = uiState.value?.migrations ?? [];
  if (migrations.length === 0) return null;
  return (
    <section class="faults" aria-label="Paused slot migrations">
      <ul>
        {migrations.map((one) => (
          <PausedMigration key={one.handle} {...one} />
        ))}
      </ul>
    </section>
  );
}

function migrationText({ slot, source, target, state, left }: UiMigration): string {
  const isCounted =
    left !== null && uiState.value?.nodes.find(({ name }) => name === source)?.state !== 'stopped';
  const step = state === 'keys' ? 'transferring' : state;
  return `Slot ${slot} is migrating from ${nodeLabel(source)} to ${nodeLabel(target)}: ${step}${isCounted ? `, ${countWithNoun(left, 'key')} left` : ''}`;
}

function PausedMigration(migration: UiMigration): JSX.Element {
  const { handle, left } = migration;
  const call = (method: string) => (): void => void callAndNotify(method, { handle });
  return (
    <li>
      <span>{migrationText(migration)}</span>
      {isSourceLive.value && (
        <span class="actions">
          {left !== null && (
            <button type="button" data-repeats onClick={call('step')}>
              Step
            </button>
          )}
          <button type="button" onClick={call('continue')}>
            Finish
          </button>
          <button type="button" onClick={call('abort')}>
            Abort
          </button>
        </span>
      )}
    </li>
  );
}

/** The Keys tab: searches the keys of all masters by pattern or by slot. */
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import type { UiKey, UiKeyPage, UiUnansweredMaster } from '../../kit/report/keys/browse-keys.js';
import { dataSource, isStandalone, nodeLabel, withNodeLabels } from '../store.js';
import { ttlText } from '../time.js';
import { useLive } from '../use-live.js';
import { EscapedText, KeyValue } from './key-value.js';
import { slotsText } from './node-card.js';
import { formatCount, Pager } from './pager.js';
import { FindSlot, FullestSlots, Slot } from './slots.js';

interface Search {
  readonly pattern?: string;
  readonly slot?: number;
  readonly db: number;
  readonly offset: number;
}

// These signals outlive the tab, so that a visit to the Shell does not lose the search.
const typed = signal('');
const search = signal<Search>({ db: 0, offset: 0 });
/** The row whose value is shown. */
const opened = signal<string | null>(null);

function find(what: Pick<Search, 'pattern' | 'slot'>): void {
  typed.value = what.pattern ?? '';
  search.value = { ...what, db: search.value.db, offset: 0 };
}

const findSlot = (slot: number): void => find({ slot });

export function Keys(): JSX.Element {
  const { slot } = search.value;
  const hasKeys = dataSource.value?.hasKeys === true;
  return (
    <div class="key-browser">
      <div class="controls">
        {hasKeys && <FindPattern />}
        {!isStandalone.value && <FindSlot open={findSlot} />}
      </div>
      {slot !== undefined && <Slot slot={slot} />}
      {hasKeys ? <KeyList /> : <p class="hint">A report has the number of keys, but not their names.</p>}
      {!isStandalone.value && <FullestSlots open={findSlot} />}
    </div>
  );
}

function FindPattern(): JSX.Element {
  return (
    <form
      class="joined pattern"
      onSubmit={(event) => {
        event.preventDefault();
        find(typed.value === '' ? {} : { pattern: typed.value });
      }}
    >
      <input
        aria-label="Key pattern"
        placeholder="A pattern, such as user:*"
        autocomplete="off"
        spellcheck={false}
        value={typed.value}
        onInput={(event) => {
          typed.value = event.currentTarget.value;
        }}
      />
      <button type="submit" class="primary">
        Search
      </button>
    </form>
  );
}

function KeyList(): JSX.Element {
  const { result, error, isLoading } = useLive<UiKeyPage>('searchKeys', search.value);
  if (error !== undefined) return <p class="missing">{error}</p>;
  if (result === undefined) return <p class="empty">Loading…</p>;
  const { total, offset, keys, missing, databases } = result;
  const go = (to: number): void => {
    search.value = { ...search.value, offset: to };
  };
  return (
    <div class="key-list" aria-busy={isLoading}>
      <Databases filled={databases} />
      {missing.map((one) => (
        <p key={one.master} class="missing">
          {missingText(one)}
        </p>
      ))}
      {total === 0 ? (
        <p class="empty">{isLoading ? 'Loading…' : emptyText(missing.length > 0)}</p>
      ) : (
        <>
          <Pager label="keys" summary={formatCount(total, 'key')} offset={offset} total={total} go={go} />
          <table class="keys-found stacked" aria-label="Keys">
            <thead>
              <tr>
                <th>Name</th>
                <th>Type</th>
                <th>TTL</th>
                {!isStandalone.value && <th>Slot</th>}
                <th>Master</th>
              </tr>
            </thead>
            <tbody>
              {keys.map((key) => (
                <KeyRow key={rowId(key)} of={key} />
              ))}
            </tbody>
          </table>
        </>
      )}
    </div>
  );
}

/** Offers the other databases, if any has keys. */
function Databases({ filled }: { readonly filled: readonly number[] }): JSX.Element | null {
  const { db } = search.value;
  const all = [...new Set([0, db, ...filled])].sort((one, other) => one - other);
  if (all.length === 1) return null;
  return (
    <select
      aria-label="Database"
      value={db}
      onChange={(event) => {
        search.value = { ...search.value, db: Number(event.currentTarget.value), offset: 0 };
        opened.value = null;
      }}
    >
      {all.map((index) => (
        <option key={index} value={index}>{`Database ${index}`}</option>
      ))}
    </select>
  );
}

function KeyRow({ of }: { readonly of: UiKey }): JSX.Element {
  const { name, type, ttlMs, slot, master, isStale } = of;
  const isOpen = opened.value === rowId(of);
  return (
    <>
      <tr class={isOpen ? 'key open' : 'key'}>
        <td>
          <button
            type="button"
            class="link-button"
            aria-expanded={isOpen}
            onClick={() => {
              opened.value = isOpen ? null : rowId(of);
            }}
          >
            <EscapedText of={name} />
          </button>
        </td>
        <td>{type ?? '?'}</td>
        <td data-label="TTL">{type === null ? '?' : ttlMs === null ? 'none' : ttlText(ttlMs)}</td>
        {slot !== null && (
          <td data-label="Slot">
            <button type="button" class="link-button" onClick={() => findSlot(slot)}>
              {slot}
            </button>
          </td>
        )}
        <td data-label="Master">
          {nodeLabel(master)}
          {isStale && <small title="Another master has taken over. This copy will be lost."> (stale)</small>}
        </td>
      </tr>
      {isOpen && (
        <tr>
          <td colSpan={slot === null ? 4 : 5}>
            <KeyValue of={of} db={search.value.db} />
          </td>
        </tr>
      )}
    </>
  );
}

/** Two masters can have the same key, so its id alone does not identify a row. */
function rowId({ master, id }: UiKey): string {
  return `${master} ${id}`;
}

function missingText({ master, what, reason, slots }: UiUnansweredMaster): string {
  const subject = what === 'keys' ? 'The keys' : 'The types, TTLs and values';
  const where = slots.length === 0 ? '' : ` (slots ${slotsText({ slots })})`;
  return `${subject} of ${nodeLabel(master)}${where} are missing: ${withNodeLabels(reason).replace(/\.?$/, '.')}`;
}

function emptyText(isIncomplete: boolean): string {
  const { pattern, slot } = search.value;
  const where = isIncomplete ? ' on the masters that answered' : '';
  if (slot !== undefined) return `Slot ${slot} has no keys${where}.`;
  if (pattern === undefined) return `There are no keys${where}.`;
  const hint = /[*?[]/.test(pattern) ? '' : ` To find a part of a name, search for *${pattern}*.`;
  return `No key matches ${pattern}${where}.${hint}`;
}

/** The value of a key, one page at a time. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { escapeControlCharacters } from '../../base/arguments.js';
import type { UiKey, UiRow, UiValue } from '../../kit/report/keys/browse-keys.js';
import type { UiText } from '../../kit/report/keys/ui-text.js';
import { JSON_TYPE } from '../../server/modules/json/type-name.js';
import { indentJson } from '../indent-json.js';
import { useLive } from '../use-live.js';
import { formatCount, Pager } from './pager.js';
import { Scroll } from './scroll.js';

/** For each type of collection: what its elements are called, and the headings of its table. */
const COLLECTIONS: Readonly<Record<string, { one: string; many: string; columns: readonly string[] }>> = {
  list: { one: 'item', many: 'items', columns: ['Index', 'Item'] },
  set: { one: 'member', many: 'members', columns: ['Member'] },
  hash: { one: 'field', many: 'fields', columns: ['Field', 'Value'] },
  zset: { one: 'member', many: 'members', columns: ['Member', 'Score'] },
  stream: { one: 'entry', many: 'entries', columns: ['ID', 'Fields'] },
};

export function KeyValue({ of, db }: { readonly of: UiKey; readonly db: number }): JSX.Element {
  const offset = useSignal(0);
  const params = { on: of.master, id: of.id, db, offset: offset.value };
  const { result, error, isLoading } = useLive<UiValue | null>('viewKey', params);
  const go = (to: number): void => {
    offset.value = to;
  };
  return (
    <section class="value" aria-label="Value" aria-busy={isLoading}>
      {error !== undefined && <p class="missing">{error}</p>}
      {result === undefined && error === undefined && <p class="hint">Loading…</p>}
      {result === null && <p class="hint">The key is no longer on this master.</p>}
      {result != null && <Content value={result} go={go} />}
    </section>
  );
}

function Content({ value, go }: { readonly value: UiValue; go(offset: number): void }): JSX.Element {
  const { type, size = 0, text, offset = 0, rows } = value;
  const collection = COLLECTIONS[type];
  if (text !== undefined)
    return (
      <>
        <p class="pager">{formatCount(size, 'byte')}</p>
        <Scroll label="Text of the value">
          <EscapedText of={type === JSON_TYPE ? { ...text, text: indentJson(text.text) } : text} keepsLines />
        </Scroll>
      </>
    );
  if (rows === undefined || collection === undefined)
    return <p class="hint">{`Values of the type ${type} are not shown here. Use the Shell to read them.`}</p>;
  const { one, many, columns } = collection;
  return (
    <>
      <Pager label="the value" summary={formatCount(size, one, many)} offset={offset} total={size} go={go} />
      <Scroll label="Elements of the value" key={offset}>
        <table class={`type-${type}`}>
          <thead>
            <tr>
              {columns.map((column) => (
                <th key={column}>{column}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row, index) => (
              <tr key={index}>
                {type === 'list' && <td>{offset + index}</td>}
                {(type === 'stream' ? row.cells.slice(0, 1) : row.cells).map((cell, column) => (
                  <td key={column}>
                    <EscapedText of={cell} keepsLines />
                  </td>
                ))}
                {type === 'stream' && <StreamFields row={row} />}
              </tr>
            ))}
          </tbody>
        </table>
      </Scroll>
    </>
  );
}

function StreamFields({ row: { cells, omitted } }: { readonly row: UiRow }): JSX.Element {
  return (
    <td>
      <dl>
        {cells.slice(1).map((cell, index) => {
          const Cell = index % 2 === 0 ? 'dt' : 'dd';
          return (
            <Cell key={index}>
              <EscapedText of={cell} keepsLines />
            </Cell>
          );
        })}
      </dl>
      {omitted !== undefined && <small>{`… and ${formatCount(omitted, 'more field')}`}</small>}
    </td>
  );
}

/** A name or value. Control characters are written out, so that they cannot hide or reorder text. */
export function EscapedText({
  of,
  keepsLines,
}: {
  readonly of: UiText;
  readonly keepsLines?: true;
}): JSX.Element {
  const { text, isBinary, omitted } = of;
  return (
    <>
      <code>
        {keepsLines
          ? text.split('\n').map(escapeControlCharacters).join('\n')
          : escapeControlCharacters(text)}
      </code>
      {text === '' && <small>(empty)</small>}
      {omitted !== undefined && <small>{` … and ${formatCount(omitted, 'more byte')}`}</small>}
      {isBinary && <small> (binary)</small>}
    </>
  );
}

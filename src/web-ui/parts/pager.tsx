/** The position in a long list, and buttons to move through it. */
import type { JSX } from 'preact';
import { PAGE_SIZE } from '../../kit/report/keys/key-reader.js';

interface PagerProps {
  /** The plural of what is listed, such as `keys`. */
  readonly label: string;
  /** The total in words, such as `200,000 keys`. */
  readonly summary: string;
  readonly offset: number;
  readonly total: number;
  go(offset: number): void;
}

export function Pager({ label, summary, offset, total, go }: PagerProps): JSX.Element {
  if (total <= PAGE_SIZE) return <p class="pager">{summary}</p>;
  const end = Math.min(total, offset + PAGE_SIZE);
  const buttons = [
    ['First', 0, offset === 0],
    ['Previous', Math.max(0, offset - PAGE_SIZE), offset === 0],
    ['Next', end, end === total],
    ['Last', total, end === total],
  ] as const;
  return (
    <nav class="pager" aria-label={`Pages of ${label}`}>
      <span>{`${grouped(offset + 1)}–${grouped(end)} of ${summary}`}</span>
      <span class="joined">
        {buttons.map(([name, to, isDisabled]) => (
          <button key={name} type="button" data-repeats disabled={isDisabled} onClick={() => go(to)}>
            {name}
          </button>
        ))}
      </span>
    </nav>
  );
}

/** `1 key`, `200,000 keys` */
export function formatCount(count: number, one: string, many = `${one}s`): string {
  return `${grouped(count)} ${count === 1 ? one : many}`;
}

function grouped(count: number): string {
  return count.toLocaleString('en-US');
}

/** Switches between the light, the dark and the system's theme. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';

const THEMES = ['system', 'light', 'dark'] as const;

export function ThemeButton(): JSX.Element {
  const theme = useSignal<(typeof THEMES)[number]>('system');
  const next = THEMES[(THEMES.indexOf(theme.value) + 1) % THEMES.length] as (typeof THEMES)[number];
  return (
    <button
      type="button"
      data-repeats
      class="quiet theme"
      aria-label={`Colours: ${theme.value}. Change to ${next}`}
      onClick={() => {
        theme.value = next;
        if (next === 'system') delete document.documentElement.dataset['theme'];
        else document.documentElement.dataset['theme'] = next;
      }}
    >
      {theme.value === 'system' ? '◐' : theme.value === 'light' ? '☀' : '☾'} <span>{theme.value}</span>
    </button>
  );
}

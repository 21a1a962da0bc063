/** Formats virtual times. */

/** `+15.300 s` since the timeline's zero. */
export function sinceStart(atMs: number, startMs: number): string {
  const ms = atMs - startMs;
  const sign = ms < 0 ? '−' : '+';
  const total = Math.abs(ms);
  const [days, hours, minutes] = [86_400_000, 3_600_000, 60_000].map((unit, index, units) =>
    Math.floor((index === 0 ? total : total % (units[index - 1] as number)) / unit),
  ) as [number, number, number];
  const seconds = ((total % 60_000) / 1000).toFixed(3);
  const parts = [
    days > 0 ? `${days} d` : '',
    hours > 0 ? `${hours} h` : '',
    minutes > 0 ? `${minutes} min` : '',
  ];
  return `${sign}${[...parts.filter((part) => part !== ''), `${seconds} s`].join(' ')}`;
}

const TTL_UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
  ['s', 1000],
] as const;

/** A TTL in its two largest units: `29 min 30 s`, `2 d`, `250 ms`. */
export function ttlText(ms: number): string {
  const largest = TTL_UNITS.findIndex(([, unitMs]) => ms >= unitMs);
  if (largest < 0) return `${ms} ms`;
  let restMs = ms;
  const parts = TTL_UNITS.slice(largest, largest + 2).map(([unit, unitMs]) => {
    const count = Math.floor(restMs / unitMs);
    restMs %= unitMs;
    return count === 0 ? '' : `${count} ${unit}`;
  });
  return parts.join(' ').trim();
}

export function clockTime(atMs: number): string {
  return new Date(atMs).toISOString().replace('T', ' ').replace('Z', ' UTC');
}

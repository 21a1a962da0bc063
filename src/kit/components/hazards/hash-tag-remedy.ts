/** Suggests a hash tag that puts keys into one slot, unless that would create a hot slot. */

const SEPARATORS = /([:./|_-])/;
/**
 * Multi-key commands that do the same when they are sent once per key, except that they are no longer atomic.
 */
const SPLITTABLE = /^(?:MGET|MSET|DEL|UNLINK|EXISTS|TOUCH)$/;
const VERSION = /^v\d+$/i;

export function crossSlotRemedy(command: string, keys: readonly string[]): string {
  if (!SPLITTABLE.test(command) || haveOneOwner(keys.map(segmentsOf))) return hashTagRemedy(keys);
  return `Send one ${command} per key or per slot. A hash tag that unrelated keys share would put them all on one master.`;
}

/** Tags the longest run of whole segments that the keys share: `user:1:cart` and `user:1:name` get `{user:1}`. */
export function hashTagRemedy(keys: readonly string[]): string {
  const names = keys.map(segmentsOf);
  const shared = sharedRun(names);
  const tagged = names.map((parts) =>
    shared.length === 0
      ? `{tag}:${parts.join('')}`
      : parts.toSpliced(indexOfRun(parts, shared), shared.length, `{${shared.join('')}}`).join(''),
  );
  const warning = haveOneOwner(names) ? '' : ' All keys with that tag are on one master, so keep it narrow.';
  return `Give the keys one hash tag, such as ${tagged.join(' and ')}, or use them separately.${warning}`;
}

/** Splits a key into its segments and the separators between them, without the braces of a hash tag. */
function segmentsOf(key: string): string[] {
  return key.replace(/[{}]/g, '').split(SEPARATORS);
}

/**
 * Whether the keys share an id (`user:1`, `user:ada`), not just the prefix of their type (`sess`,
 * `app:sess`).
 */
function haveOneOwner(names: readonly string[][]): boolean {
  const hasId = (parts: readonly string[]): boolean =>
    parts.some((part) => /\d/.test(part) && !VERSION.test(part));
  const shared = sharedRun(names);
  return hasId(shared) || (shared.length > 1 && !names.some(hasId));
}

function sharedRun([first = [], ...others]: readonly string[][]): string[] {
  let shared: string[] = [];
  for (let from = 0; from < first.length; from += 2) {
    for (let to = from + shared.length + 1; to <= first.length; to++) {
      const run = first.slice(from, to);
      if (others.some((parts) => indexOfRun(parts, run) < 0)) break;
      if (run.length % 2 === 1 && run.at(-1) !== '') shared = run;
    }
  }
  return shared;
}

function indexOfRun(parts: readonly string[], run: readonly string[]): number {
  return parts.findIndex((_, start) => run.every((part, at) => parts[start + at] === part));
}

/** Reads ISO 8601 times, with which a JSON file can give a date. */

const ZONED_TIME = /^(\d{4}-\d\d-\d\d)(T\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(?:Z|([+-]\d\d)(?::?(\d\d))?)$/;

/** Returns Unix milliseconds, or null unless the value is a valid date and time with `Z` or an offset from UTC. */
export function parseIsoTime(value: unknown): number | null {
  const match = typeof value === 'string' ? ZONED_TIME.exec(value) : null;
  if (match === null) return null;
  const [, date = '', time, hours = '+00', minutes = '00'] = match;
  const ms = Date.parse(`${date}${time}${hours}:${minutes}`);
  // Date.parse() takes February 30 as a day in March.
  const [year = 0, month = 0] = date.split('-').map(Number);
  return Number.isNaN(ms) || Date.parse(date) >= Date.UTC(year, month) ? null : ms;
}

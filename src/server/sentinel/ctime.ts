/** A Unix time as ctime() prints it in UTC: `Thu Jan  1 00:00:00 1970`. */
export function formatCtime(atMs: number): string {
  // biome-ignore lint/style/noRestrictedGlobals: formatting a given time reads no clock.
  const [weekday, day, month, year, time] = new Date(atMs).toUTCString().split(/,? /);
  return `${weekday} ${month} ${String(Number(day)).padStart(2)} ${time} ${year}`;
}

/** One word of sh that has exactly this value. */
export function quote(value: string): string {
  return `'${value.replaceAll("'", "'\\''")}'`;
}

/** The word of sh for an argument of the script. @param index from 0. */
export function argumentAt(index: number): string {
  return `"\${${index + 1}}"`;
}

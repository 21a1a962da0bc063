/** Quotes a string as one shell word. */
export function quote(value: string): string {
  return `'${value.replaceAll("'", "'\\''")}'`;
}

/** Returns the quoted shell reference to a positional parameter, such as "${1}" for index 0. */
export function positionalParameter(index: number): string {
  return `"\${${index + 1}}"`;
}

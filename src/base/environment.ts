/** Reads environment variables and switches as people write them. */

/** True or false for `1`, `true`, `yes`, `on` and their opposites, in any case; otherwise undefined. */
export function parseBooleanText(text: string): boolean | undefined {
  if (/^(?:1|true|yes|on)$/i.test(text)) return true;
  return /^(?:0|false|no|off)$/i.test(text) ? false : undefined;
}

/** The trimmed value, or undefined if the variable is unset, empty or switched off. */
export function readEnvVariable(name: string): string | undefined {
  const value = process.env[name]?.trim() ?? '';
  return value === '' || parseBooleanText(value) === false ? undefined : value;
}

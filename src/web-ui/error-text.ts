/** Puts the cluster's errors, which name the methods of the API, into the words of the page. */

/** The methods that the page does not call by their names. */
const WORDS: Readonly<Record<string, string>> = {
  'continue()': 'finish it',
  'command()': 'the Shell',
  'Call abort()': 'Press Abort',
  "Call waitFor('ok')": 'Advance the time',
  'with migrateSlot()': 'in the Keys tab',
};

export function errorText(error: unknown): string {
  const text = (error as Error).message.replace(/^\w+\(\w*\):? /, '');
  return Object.entries(WORDS)
    .reduce((worded, [method, words]) => worded.replaceAll(method, words), text)
    .replace(/\b(abort|restart|resume)\(\)/g, '$1');
}

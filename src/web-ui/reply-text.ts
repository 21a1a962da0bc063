/** Splits the shell's input into arguments, and formats replies as redis-cli does. */

/** Quotes group words. An unclosed quote extends to the end of the line. */
export function splitWords(line: string): string[] {
  const words: string[] = [];
  for (const match of line.matchAll(/"((?:[^"\\]|\\.)*)"?|'([^']*)'?|(\S+)/g)) {
    const [, double, single, plain] = match;
    words.push(
      double?.replace(/\\(.)/g, (_, letter: string) => (letter === 'n' ? '\n' : letter)) ??
        single ??
        plain ??
        '',
    );
  }
  return words;
}

export function replyText(reply: unknown, indent = ''): string {
  if (reply === null || reply === undefined) return '(nil)';
  if (typeof reply === 'number') return `(integer) ${reply}`;
  // A command that fails inside a transaction has an error among the replies of EXEC.
  if (typeof reply === 'object' && 'error' in reply) return `(error) ${reply.error}`;
  if (!Array.isArray(reply)) return String(reply).trimEnd();
  if (reply.length === 0) return '(empty array)';
  const width = String(reply.length).length;
  return reply
    .map((item, index) => {
      const head = `${String(index + 1).padStart(width)}) `;
      const inner = `${indent}${' '.repeat(head.length)}`;
      return `${index === 0 ? '' : indent}${head}${replyText(item, inner)}`;
    })
    .join('\n');
}

/** Whether redis-cli prints the reply to this command as it is, without quotes or escapes. */
export function printsPlainText(command: readonly string[]): boolean {
  return /^(info|lolwut|client (list|info)|cluster (nodes|info)|memory doctor|latency doctor)( |$)/i.test(
    command.slice(0, 2).join(' '),
  );
}
